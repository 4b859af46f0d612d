#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/log/membership.h"
#include "lib/wire/report.h"

namespace meridian::control {

// Is notified of each report of an edge.
class ReportObserver {
 public:
  virtual void on_report(const std::string& edge) = 0;

 protected:
  ~ReportObserver() = default;
};

// The edges' reports about themselves, as this node has received them. They are kept in memory only, for the
// edges that the log knows. Every node has its own, because edges report to all nodes. The caller gives the
// time: `now_ms` by a monotonic clock, `wall_ms` since the Unix epoch. On one thread.
class EdgeReports {
 public:
  struct Limits {
    std::int64_t silence_ms = 5000;  // without a report an edge counts as unreachable
    std::int64_t late_ms = 2000;     // an edge is late when it has not applied an entry older than this
  };
  explicit EdgeReports(const Limits& limits) : limits_(limits) {}

  // How many steps and hits of purges are remembered for each edge.
  static constexpr std::size_t kMostSteps = 512;
  static constexpr std::size_t kMostHits = 512;
  static constexpr std::int64_t kWindowMs = 10'000;

  // When an edge reported that it had applied the log up to `seq`.
  struct Step {
    std::uint64_t seq = 0;
    std::int64_t wall_ms = 0;
  };
  struct Sample {
    std::int64_t now_ms = 0;
    std::uint64_t requests = 0, hits = 0, errors = 0;
  };
  struct Known {
    wire::Report report;  // the latest; its `sites` are there only for observers
    std::int64_t heard_ms = 0;
    std::int64_t heard_wall_ms = 0;
    std::string from;                             // the address that the report came from
    std::uint64_t first_seq = 0;                  // applied_seq of the first report
    std::deque<Step> steps;                       // oldest first
    std::map<std::uint64_t, std::uint64_t> hits;  // objects by seq of the purge
    std::deque<Sample> samples;                   // within the window

    // When the edge reported that it had applied an entry; nothing: not yet, or before this node had started.
    std::optional<std::int64_t> applied_ms(std::uint64_t seq) const;
    bool has_applied(std::uint64_t seq) const { return report.applied_seq >= seq; }
    // The hit ratio of the requests in the window; nothing: there were none.
    std::optional<double> hit_ratio() const;
    double requests_per_s() const;
    double errors_per_s() const;
  };

  void add(const wire::Report& report, std::string from, std::int64_t now_ms, std::int64_t wall_ms);
  // A new era has begun: the positions that edges have applied belong to the previous era.
  void forget_applied();
  // Forgets the edges that are not, or no longer, in the log.
  void keep_only(const Membership::Edges& edges);
  const Known* find(std::string_view edge) const;

  // Notes how far the part of the log that edges follow has come.
  void on_log(std::uint64_t edge_seq, std::int64_t now_ms);

  enum class Presence : std::uint8_t {
    kNotJoined,    // not yet, or not again since it was revoked
    kUnreachable,  // this node gets no reports from it
    kLate,         // the edge reports, but has not applied an entry in time
    kDraining,
    kUp,
  };
  Presence presence(const EdgeRecord& edge, std::int64_t now_ms) const;
  bool is_silent(std::string_view edge, std::int64_t now_ms) const;
  // The entry that every edge should have applied by now.
  std::uint64_t due_seq(std::int64_t now_ms) const;

  void observe(ReportObserver& observer) { observers_.push_back(&observer); }
  void forget(ReportObserver& observer) { std::erase(observers_, &observer); }

 private:
  const Limits limits_;
  std::map<std::string, Known, std::less<>> known_;
  struct Moment {
    std::int64_t now_ms = 0;
    std::uint64_t seq = 0;
  };
  std::deque<Moment> log_;  // the last one that is old enough, and those behind it
  std::vector<ReportObserver*> observers_;
};
std::string_view name_of(EdgeReports::Presence presence);

}  // namespace meridian::control
