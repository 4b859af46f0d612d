#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "config/schema/drill_budget.h"
#include "control-plane/drill/analysis/budget.h"
#include "control-plane/drill/analysis/diagnosis.h"
#include "control-plane/drill/analysis/drill_analyzer.h"
#include "control-plane/drill/analysis/region_traffic.h"
#include "control-plane/drill/environment/drill_topology.h"
#include "control-plane/drill/timeline_event.h"

// Builds and formats the report of a drill. These functions do no I/O.
namespace meridian::drill {

// A report row: the statistics of all clients of one kind at one location.
struct ClientImpactRow {
  std::size_t place = 0;
  ClientKind kind = ClientKind::kNewConnection;
  bool is_affected = false;
  ClientImpactStats figures;
  // Returns true if these clients saw failures, moved, or became noticeably slower.
  bool has_visible_impact() const;
};

// A time span in which the serving region and failure rate stayed constant for one cohort: the clients with
// the same location, kind and resolver.
struct ServingRegionInterval {
  std::int64_t from_us = 0;
  std::int64_t to_us = 0;
  std::uint16_t region = kNoRegion;  // region that served most of the successful responses
  double failed = 0;                 // fraction of the requests that failed
};

struct DrillReportData {
  const DrillTopology* topology = nullptr;  // `world` and `record` must outlive the report
  const DrillMeasurements* record = nullptr;
  bool is_lab = true;
  std::int64_t began_ms = 0;  // start of the drill, in Unix milliseconds
  ClientImpactStats all;
  // The impact on users whose resolvers and apps honour the DNS TTL. Other clients are left out, because DNS
  // failover cannot help them; `all.harm` includes them.
  //
  // Exception: if no client at a location honours the TTL, all clients there except kStaleDns ones are
  // counted.
  UserOutageStats harm;
  std::size_t affected = 0;           // number of clients that the faulty region served before the fault
  std::vector<ClientImpactRow> rows;  // impact per client location and kind, ordered by location

  // Groups of client indexes. The clients of a group have the same location, ClientKind and DNS resolver.
  // They differ only in address family and SimulatedClient::cache_phase.
  std::vector<std::vector<std::size_t>> cohorts;
  // For each entry of `cohorts`, the regions that served it over time.
  std::vector<std::vector<ServingRegionInterval>> serving_intervals;
  std::vector<TimelineEvent> events;  // timeline, ordered by time
  std::vector<ClientRegionChange> moves;
  CacheEffectiveness cache_effect;
  std::vector<RegionTrafficByPhase> regions;    // per-region traffic from the edges' reports; empty for labs
  std::vector<DrillLimitResult> budget_checks;  // results of the budget checks
  std::vector<std::string> notes;               // limitations and failures of the drill itself
  std::vector<std::string> warnings;            // what the reader must know before any figure

  // Causes of the failures; only for lab drills, and not set by make_drill_report().
  std::optional<DrillDiagnosis> diagnosis;

  std::string region() const { return topology->regions[record->region].name; }
  std::string faulty_regions() const {
    return record->further_regions.empty() ? region() : "the faulty regions";
  }
  std::size_t moved_from_faulty_regions() const {
    return static_cast<std::size_t>(std::ranges::count(moves, false, &ClientRegionChange::is_bystander));
  }
  bool exceeds_budget() const;
};

struct DrillReportInputs {
  bool is_lab = true;
  std::int64_t began_ms = 0;
  std::vector<TimelineEvent> events;  // timeline events that cannot be derived from the samples
  std::vector<std::string> notes;
  std::optional<config::FailureDrillBudget> budget;
  std::optional<DrillLimitResult> exceeded_limit;  // the budget limit that stopped the drill early
};
DrillReportData make_drill_report(const DrillTopology& world, const DrillMeasurements& record,
                                  DrillReportInputs inputs);

// Returns a suffix for the client's label that names its resolver, such as ", DNS server 'late'". Returns ""
// unless the location has several resolvers for this kind of client.
std::string format_dns_resolver_suffix(const DrillTopology& world, const SimulatedClient& client);

// Returns a few sentences with the drill's key results.
std::vector<std::string> summary_sentences(const DrillReportData& report);
// Returns sentences about the effect on hit ratio and origin load.
std::vector<std::string> cache_effect_sentences(const DrillReportData& report);
// Returns the caveats: what this kind of drill cannot measure.
std::vector<std::string> measurement_caveats(const DrillReportData& report);

// Formats the report for a 100-column terminal, with colours if `has_colours`.
std::string to_text(const DrillReportData& report, bool has_colours);
std::string to_json(const DrillReportData& report);
std::string to_html(const DrillReportData& report);  // Formats the report as a self-contained HTML page.

}  // namespace meridian::drill
