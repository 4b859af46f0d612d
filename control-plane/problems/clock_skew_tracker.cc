#include "control-plane/problems/clock_skew_tracker.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace meridian::control {
namespace {

std::string describe_skew(std::int64_t skew_ms) {
  const std::int64_t seconds = (std::abs(skew_ms) + 500) / 1000;
  const std::string amount = seconds < 120       ? std::to_string(seconds) + " s"
                             : seconds < 7200    ? std::to_string((seconds + 30) / 60) + " min"
                             : seconds < 172'800 ? std::to_string((seconds + 1800) / 3600) + " h"
                                                 : std::to_string((seconds + 43'200) / 86'400) + " days";
  return "The difference is " + amount + ".";
}

FleetProblem make_clock_problem(const std::string& machine, std::int64_t ahead_ms,
                                std::string_view reference) {
  std::string cause = "The clock of " + machine + (ahead_ms > 0 ? " is ahead of " : " is behind ");
  FleetProblem problem =
      make_fleet_problem(wire::ProblemKind::kClockWrong, machine, std::move(cause.append(reference)));
  problem.detail = describe_skew(ahead_ms);
  return problem;
}

// Returns the offset that most machines have, if they are at least two and it is too large. Otherwise returns
// 0.
std::int64_t offset_of_majority_ms(std::vector<std::int64_t> offsets_ms) {
  if (offsets_ms.empty()) return 0;
  std::sort(offsets_ms.begin(), offsets_ms.end());
  const std::int64_t median_ms = offsets_ms[offsets_ms.size() / 2];
  const auto alike = static_cast<std::size_t>(
      std::count_if(offsets_ms.begin(), offsets_ms.end(), [median_ms](std::int64_t each) {
        return std::abs(each - median_ms) <= ClockSkewTracker::kMaxSkewMs &&
               std::abs(each) > ClockSkewTracker::kMaxSkewMs;
      }));
  return alike >= 2 && 2 * alike > offsets_ms.size() ? median_ms : 0;
}

}  // namespace

void ClockOffset::record(std::int64_t ahead_ms) {
  // The limit keeps differences of offsets from overflowing.
  constexpr std::int64_t kLimitMs = INT64_MAX / 4;
  if (samples_ms_.size() == kSamples) samples_ms_.erase(samples_ms_.begin());
  samples_ms_.push_back(std::clamp(ahead_ms, -kLimitMs, kLimitMs));
}

// A delayed report looks like a clock that is behind, so the smallest offset counts. A congested link delays
// all reports, but each by another time, so an offset counts only if it far exceeds their differences.
std::optional<std::int64_t> ClockOffset::proven_ms() const {
  if (samples_ms_.size() < kSamples) return std::nullopt;
  const auto [lowest, highest] = std::ranges::minmax(samples_ms_);
  const std::int64_t smallest =
      std::ranges::min(samples_ms_, {}, [](std::int64_t each) { return std::abs(each); });
  return smallest > 0 || -smallest / 20 > highest - lowest ? smallest : 0;
}

std::vector<FleetProblem> ClockSkewTracker::detect_wrong_clocks(
    const std::string& node, std::vector<ReportingEdge>& edges,
    const std::map<std::string, ClockOffset>& name_servers) {
  std::map<std::string, ClockOffset> kept;
  std::vector<std::int64_t> offsets_ms;
  for (const ReportingEdge& edge : edges) {
    kept.insert(offsets_.extract(edge.name));
    if (const auto offset_ms = kept[edge.name].proven_ms()) offsets_ms.push_back(*offset_ms);
  }
  offsets_ = std::move(kept);
  std::vector<FleetProblem> found;
  // A large error of the node's clock makes the edges' certificates invalid, so that only name servers
  // report.
  const bool has_edges = offsets_ms.size() >= 2;
  for (const auto& [server, offset] : name_servers) {
    if (const auto offset_ms = offset.proven_ms(); offset_ms && !has_edges) offsets_ms.push_back(*offset_ms);
  }
  const std::string_view majority = has_edges ? "those of most edges." : "those of most other machines.";
  const std::int64_t reference_ms = offset_of_majority_ms(offsets_ms);
  if (reference_ms != 0) {
    found.push_back(make_clock_problem(node, -reference_ms, majority));
    found.back().scope = "node";
  }
  const auto add_if_wrong = [&](const std::string& machine, const ClockOffset& offset) {
    const std::int64_t ahead_ms = offset.proven_ms().value_or(reference_ms) - reference_ms;
    if (std::abs(ahead_ms) <= kMaxSkewMs) return false;
    found.push_back(
        make_clock_problem(machine, ahead_ms, reference_ms == 0 ? "that of the control node." : majority));
    return true;
  };
  for (ReportingEdge& edge : edges) {
    if (!add_if_wrong(edge.name, offsets_[edge.name])) continue;
    edge.has_wrong_clock = true;
    found.back().regions = {edge.region};
    found.back().edge_names = {edge.name};
  }
  for (const auto& [server, offset] : name_servers) {
    if (add_if_wrong(server, offset)) found.back().scope = "name server";
  }
  return found;
}

}  // namespace meridian::control
