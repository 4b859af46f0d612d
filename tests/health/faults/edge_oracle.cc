#include "tests/health/faults/edge_oracle.h"

#include <algorithm>

#include "tests/health/faults/ground_truth.h"

namespace meridian::faults {
namespace {

bool hears_other_region(const GroundTruth& truth, HostId edge) {
  const Topology& fleet = truth.fleet();
  return std::ranges::any_of(fleet.edges, [&](HostId other) {
    return fleet.place_of(other) != fleet.place_of(edge) &&
           std::ranges::any_of(fleet.ports, [&](std::uint16_t port) {
             return truth.exchange({edge, other, port}) != Quality::kFailed;
           });
  });
}

}  // namespace

void EdgeOracle::check(const HostSet& yielding, const HostSet& given, std::int64_t now_ms) {
  const Topology& fleet = schedule_.fleet;
  const GroundTruth truth(schedule_, now_ms);
  for (const HostId edge : fleet.edges) {
    Quality best = Quality::kFailed, worst = Quality::kGood;
    for (const Family family : fleet.families) {
      for (const std::uint16_t port : fleet.ports) {
        const Quality quality = truth.request(fleet.clients, edge, {.family = family, .port = port});
        best = std::min(best, quality);
        worst = std::max(worst, quality);
      }
    }
    History& history = histories_[edge];
    history.was_impaired = history.was_impaired || worst != Quality::kGood;
    const bool can_know = truth.origin_fetch(edge) == Quality::kFailed || hears_other_region(truth, edge);
    if (best != Quality::kFailed || !can_know || truth.state_of(edge) != ProgramState::kRunning)
      history.last_tolerable_ms = now_ms;
    if (given[edge] || given.none()) history.last_given_ms = now_ms;
    const std::string text = "at " + std::to_string(now_ms / 1000) + " s " + fleet.hosts[edge].name;
    if (yielding[edge] && !history.was_impaired)
      outcome_.violations.emplace("edge-yields-without-cause", text);
    if (!yielding[edge] && now_ms - history.last_tolerable_ms >= schedule_.failover_ms &&
        now_ms - history.last_given_ms >= 10'000)
      outcome_.violations.emplace("edge-does-not-yield", text);
  }
}

}  // namespace meridian::faults
