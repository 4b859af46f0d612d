#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"

// Roll-out plans: the order in which a fleet's edges receive a new configuration version.
namespace meridian::wire {

using Label = std::pair<std::string, std::string>;

inline constexpr std::size_t kMaxStages = 32;
// Maximum number of regions in a roll-out stage, and also the maximum number of its labels.
inline constexpr std::size_t kMaxStageTerms = 64;
inline constexpr std::size_t kMaxStageTextBytes = 128;
inline constexpr std::int64_t kMaxStageWaitMs = 7 * 24 * 3600 * 1000LL;

// A set of edges that receive a version together. In JSON: {"regions": [R...], "labels": {K: V...},
// "wait_ms": N}, with empty members omitted. An edge belongs to the stage if it has all the labels and is in
// one of the regions (or none is listed). A stage without regions and labels contains every edge.
struct RolloutStage {
  std::vector<std::string> regions;
  std::vector<Label> labels;
  // How long the stage must stay within the error budget before the next stage starts.
  std::int64_t wait_ms = 0;
  bool operator==(const RolloutStage&) const = default;

  bool includes_all_edges() const { return regions.empty() && labels.empty(); }
  bool includes_edge(std::string_view region, std::span<const Label> edge_labels) const;
};

// The stages and limits of a configuration roll-out. The last stage contains every edge.
struct RolloutPlan {
  std::vector<RolloutStage> stages;
  // How far the rate of 5xx responses may rise during the roll-out, in parts per million. The rise is
  // measured either against the rate before the roll-out, or against the edges that still run the old
  // version.
  std::uint64_t error_budget_ppm = 10'000;
  std::uint64_t min_requests = 100;        // minimum number of requests before the error rate is evaluated
  std::int64_t apply_timeout_ms = 60'000;  // if a stage takes longer than this, the roll-out halts
  bool operator==(const RolloutPlan&) const = default;
};

void write(const RolloutStage& stage, JsonWriter& to);
[[nodiscard]] Result<RolloutStage> parse_rollout_stage(const Json& json, const std::string& path);
void write(const RolloutPlan& plan, JsonWriter& to);
// Parses a plan. It must have at least one stage, and the last stage must contain every edge.
[[nodiscard]] Result<RolloutPlan> parse_rollout_plan(const Json& json, const std::string& path);

// Parses a stage's command-line form: "region=eu-west,label=canary:yes,wait=60s" or "all[,wait=60s]".
[[nodiscard]] Result<RolloutStage> parse_rollout_stage_option(std::string_view text);
// Returns a human-readable description of a stage, such as "region eu-west", "label canary=yes" or "all".
std::string describe_stage(const RolloutStage& stage);

}  // namespace meridian::wire
