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
  static constexpr std::size_t kMaxSteps = 512;
  static constexpr std::size_t kMaxHits = 512;
  static constexpr std::int64_t kWindowMs = 10'000;

  // When an edge reported that it had applied the log up to `seq`.
  struct ProgressRecord {
    std::uint64_t seq = 0;
    std::int64_t wall_ms = 0;
  };
  struct CounterSample {
    std::int64_t now_ms = 0;
    std::uint64_t requests = 0, hits = 0, errors = 0;
  };
  struct EdgeStatus {
    wire::EdgeStatusReport report;  // the latest; its `sites` are there only for observers
    std::int64_t received_ms = 0;
    std::int64_t received_wall_ms = 0;
    std::string from;                             // the address that the report came from
    std::uint64_t first_seq = 0;                  // applied_seq of the first report
    std::deque<ProgressRecord> steps;             // oldest first
    std::map<std::uint64_t, std::uint64_t> hits;  // objects by seq of the purge
    std::deque<CounterSample> samples;            // within the window

    // When the edge reported that it had applied an entry; nothing: not yet, or before this node had started.
    std::optional<std::int64_t> applied_at_ms(std::uint64_t seq) const;
    bool has_applied(std::uint64_t seq) const { return report.applied_seq >= seq; }
    // The hit ratio of the requests in the window; nothing: there were none.
    std::optional<double> hit_ratio() const;
    double requests_per_s() const;
    double errors_per_s() const;
  };

  void add(const wire::EdgeStatusReport& report, std::string from, std::int64_t now_ms, std::int64_t wall_ms);
  // A new era has begun: the positions that edges have applied belong to the previous era.
  void reset_applied_seqs();
  // Forgets the edges that are not, or no longer, in the log.
  void erase_unknown_edges(const Membership::Edges& edges);
  const EdgeStatus* find(std::string_view edge) const;

  // Notes how far the part of the log that edges follow has come.
  void on_log_advanced(std::uint64_t edge_seq, std::int64_t now_ms);

  enum class Liveness : std::uint8_t {
    kNotJoined,    // not yet, or not again since it was revoked
    kUnreachable,  // this node gets no reports from it
    kLate,         // the edge reports, but has not applied an entry in time
    kDraining,
    kUp,
  };
  Liveness edge_liveness(const EdgeRecord& edge, std::int64_t now_ms) const;
  bool has_stopped_reporting(std::string_view edge, std::int64_t now_ms) const;
  // The entry that every edge should have applied by now.
  std::uint64_t expected_applied_seq(std::int64_t now_ms) const;

  void add_observer(ReportObserver& observer) { observers_.push_back(&observer); }
  void remove_observer(ReportObserver& observer) { std::erase(observers_, &observer); }

 private:
  const Limits limits_;
  std::map<std::string, EdgeStatus, std::less<>> statuses_;
  struct LogPosition {
    std::int64_t now_ms = 0;
    std::uint64_t seq = 0;
  };
  std::deque<LogPosition> log_;  // the last one that is old enough, and those behind it
  std::vector<ReportObserver*> observers_;
};
std::string_view name_of(EdgeReports::Liveness presence);

}  // namespace meridian::control
