#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/json.h"

// In which order the edges of a fleet take a new version of its configuration; pure values.
namespace meridian::wire {

using Label = std::pair<std::string, std::string>;

inline constexpr std::size_t kMaxStages = 32;
inline constexpr std::size_t kMaxStageTerms = 64;  // regions of a stage, and labels of one
inline constexpr std::size_t kMaxStageTextBytes = 128;
inline constexpr std::int64_t kMaxStageWaitMs = 7 * 24 * 3600 * 1000LL;

// The edges that receive a version together. As JSON {"regions": [R...], "labels": {K: V...}, "wait_ms": N},
// where what is empty is left out: an edge belongs to the stage if it is in one of the regions, or no region
// is given, and has all labels. Without regions and labels the stage is every edge.
struct RolloutStage {
  std::vector<std::string> regions;
  std::vector<Label> labels;
  std::int64_t wait_ms = 0;  // how long all of them have to run it within the budget before the next ones may
  bool operator==(const RolloutStage&) const = default;

  bool includes_all_edges() const { return regions.empty() && labels.empty(); }
  bool includes_edge(std::string_view region, std::span<const Label> edge_labels) const;
};

// How a version is rolled out. The last stage is every edge.
struct RolloutPlan {
  std::vector<RolloutStage> stages;
  // The allowed increase of the share of 5xx responses, in parts per million. The comparison is with the time
  // before, or with the edges that do not run the version.
  std::uint64_t error_budget_ppm = 10'000;
  std::uint64_t min_requests = 100;        // fewer are not judged
  std::int64_t apply_timeout_ms = 60'000;  // if a stage takes longer than this, the roll-out halts
  bool operator==(const RolloutPlan&) const = default;
};

void write(const RolloutStage& stage, JsonWriter& to);
[[nodiscard]] Result<RolloutStage> parse_stage(const Json& json, const std::string& path);
void write(const RolloutPlan& plan, JsonWriter& to);
// The plan must have at least one stage, and the last stage must be every edge.
[[nodiscard]] Result<RolloutPlan> parse_rollout_plan(const Json& json, const std::string& path);

// "region=eu-west,label=canary:yes,wait=60s" or "all[,wait=60s]", the form of a stage on the command line.
[[nodiscard]] Result<RolloutStage> parse_stage_text(std::string_view text);
// Describes a stage for people: "region eu-west", "label canary=yes", "all".
std::string describe_stage(const RolloutStage& stage);

}  // namespace meridian::wire
