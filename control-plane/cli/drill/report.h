#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "config/drill_budget.h"
#include "control-plane/cli/drill/budget.h"
#include "control-plane/cli/drill/diagnosis.h"
#include "control-plane/cli/drill/figures.h"
#include "control-plane/cli/drill/region_course.h"
#include "control-plane/cli/drill/world.h"

// The report of a drill, for people and for programs. Pure functions.
namespace meridian::drill {

struct TimelineEvent {
  std::int64_t at_us = 0;  // since the drill began
  std::string what;        // "fault", "health", "verdict", "map", "DNS", "users"
  std::string text;
  std::int64_t resolution_us = 0;  // the event may have been this much earlier; 0: less than 0.1 s
};

// The clients of one kind in one place.
struct ImpactRow {
  std::size_t place = 0;
  ClientKind kind = ClientKind::kNewConnection;
  bool is_affected = false;
  ImpactStats figures;
  // Whether the fault has affected these clients enough to be reported.
  bool has_visible_impact() const;
};

// The region that served a cohort of clients, in steps of time.
struct ServingInterval {
  std::int64_t from_us = 0;
  std::int64_t to_us = 0;
  std::uint16_t region = kNoRegion;  // that gave most of the good answers
  double failed = 0;                 // share of the requests
};

struct ReportData {
  const DrillTopology* world = nullptr;  // these two outlive the report
  const DrillRecord* record = nullptr;
  bool is_lab = true;
  std::int64_t began_ms = 0;  // since the Unix epoch
  ImpactStats all;
  // The harm to the users whose resolvers and apps honour the TTL, which is what failover can influence. A
  // place without such clients counts with those that ask DNS at all. `all.harm` includes every client.
  UserImpact harm;
  std::size_t affected = 0;     // clients that the region with the fault had served
  std::vector<ImpactRow> rows;  // by place
  // The clients with the same place, kind and resolver, which differ in address family and cache phase.
  std::vector<std::vector<std::size_t>> cohorts;
  std::vector<std::vector<ServingInterval>> stretches;  // for each cohort
  std::vector<TimelineEvent> events;                    // in the order of time
  std::vector<ClientMove> moves;
  CacheEffectiveness warmth;
  std::vector<RegionTraffic> regions;  // by the reports of the edges; empty in labs
  std::vector<BudgetCheck> findings;   // of the budget
  std::vector<std::string> notes;      // limitations and failures of the drill itself

  std::optional<Diagnosis> diagnosis;  // of a drill in a lab; not set by make_report()

  std::string region() const { return world->regions[record->region].name; }
  bool exceeds_budget() const;
};

struct ReportInputs {
  bool is_lab = true;
  std::int64_t began_ms = 0;
  std::vector<TimelineEvent> events;  // that the clients do not know
  std::vector<std::string> notes;
  std::optional<config::DrillBudget> budget;
  std::optional<BudgetCheck> exceeded_limit;  // that has ended the drill early
};
ReportData make_report(const DrillTopology& world, const DrillRecord& record, ReportInputs inputs);

// ", DNS server 'late'" if several clients of the same kind are in the place; else "".
std::string resolver_suffix(const DrillTopology& world, const Client& client);

// The most important figures in a few sentences.
std::vector<std::string> summary_sentences(const ReportData& report);
// The effect on caches and origins.
std::vector<std::string> cache_effect_sentences(const ReportData& report);
// The questions that no drill of this kind can answer.
std::vector<std::string> measurement_caveats(const ReportData& report);

// For a terminal of 100 columns, with colours if it can show them.
std::string to_text(const ReportData& report, bool has_colours);
std::string to_json(const ReportData& report);
std::string to_html(const ReportData& report);  // one page that loads nothing else

}  // namespace meridian::drill
