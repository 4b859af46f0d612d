#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "control-plane/rollout/error_rates.h"
#include "control-plane/rollout/observed_edge.h"
#include "lib/wire/fleet_config.h"

namespace meridian::control {

// The next step of the leader for a version that is being rolled out.
struct RolloutDecision {
  enum class Kind : std::uint8_t {
    kNone,
    kStage,     // begins the next stage
    kFinish,    // every edge has it
    kHalt,      // halts until somebody resumes it
    kRollBack,  // restores the version before
  };
  Kind kind = Kind::kNone;
  std::string why;                            // of kHalt and kRollBack
  std::optional<std::uint64_t> baseline_ppm;  // of kStage: errors of the edges that join
};

// How far a stage is.
struct StageProgress {
  std::size_t edges = 0;                 // in this stage or an earlier one
  std::size_t silent = 0;                // of these: without a recent report
  std::size_t running = 0;               // of these: run the version
  std::vector<std::string> waiting_for;  // names, at most kMostNamed
  static constexpr std::size_t kMaxNamed = 20;
  std::string refused_by;  // an edge that has refused the version, and why; or ""
  std::string refusal;
  std::uint64_t crashes = 0;     // of all edges with the version
  std::string max_crashes_edge;  // the edge with the most
  std::uint64_t max_crashes = 0;
  ErrorCounts errors;                         // of all edges with the version
  std::optional<std::uint64_t> compared_ppm;  // the share of errors to compare with; nothing: unknown
};

// Decides the next step of a roll-out, from the log, the edges' reports and the time alone. The caller gives
// the time, by a monotonic clock, so that a wall clock that jumps changes nothing. The counts and the begin
// of a stage are kept by each node and are no part of the log: every node observes all the time, and a new
// leader starts the waiting time of the stage again.
class RolloutEvaluator {
 public:
  // After so many crashes of one edge with a version, the version is at fault.
  static constexpr std::uint64_t kMaxCrashes = 3;

  // An edge without a report for `silent_ms` is silent. A node that has just started cannot know which edges
  // to wait for, until every edge has reported or `silent_ms` have passed.
  explicit RolloutEvaluator(std::int64_t silent_ms) : silent_ms_(silent_ms) {}
  bool has_stopped_reporting(std::int64_t now_ms, const ObservedEdge& edge) const {
    return !edge.report || now_ms - edge.last_report_ms > silent_ms_;
  }

  // Call often, on every node, whether there is a roll-out or not.
  void record_reports(std::int64_t now_ms, std::span<const ObservedEdge> edges);
  // The next step of the leader. Call after observe(), with the same edges.
  RolloutDecision decide_next_step(std::int64_t now_ms, const wire::FleetConfig& fleet,
                                   std::span<const ObservedEdge> edges);
  // For people.
  StageProgress progress(std::int64_t now_ms, const wire::Rollout& rollout,
                         std::span<const ObservedEdge> edges) const;
  // The fleet's recent share of errors, with which a version that begins now is compared. Returns nullopt if
  // there were too few requests.
  std::optional<std::uint64_t> baseline_error_ppm(std::span<const ObservedEdge> edges,
                                                  std::uint64_t min_requests) const;
  // For how long the whole stage has run the version without trouble; 0 when there is trouble.
  std::int64_t healthy_duration_ms(std::int64_t now_ms) const {
    return good_since_ms_ ? now_ms - *good_since_ms_ : 0;
  }

 private:
  RolloutDecision next_stage(const wire::Rollout& rollout, std::span<const ObservedEdge> edges) const;

  bool is_warmed_up(std::int64_t now_ms, std::span<const ObservedEdge> edges) const;
  bool must_wait_for_edge(std::int64_t now_ms, const ObservedEdge& edge, std::uint64_t version) const;

  const std::int64_t silent_ms_;
  ErrorRates rates_;
  std::optional<std::int64_t> warmup_start_ms_;
  // The state of the stage that was checked last.
  std::uint64_t version_ = 0;
  std::uint64_t stage_ = 0;
  bool was_halted_ = false;
  std::int64_t began_ms_ = 0;
  std::optional<std::int64_t> good_since_ms_;  // since when all edges of the stage run the version
  std::uint64_t crashes_ = 0;
};

// Whether an edge belongs to this stage or an earlier one.
bool is_included_by_stage(const wire::RolloutPlan& plan, std::uint64_t stage, const ObservedEdge& edge);

}  // namespace meridian::control
