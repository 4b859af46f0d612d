#include "control-plane/cli/drill/fleet_guard.h"

#include <algorithm>
#include <utility>

namespace meridian::drill {

FleetGuard::FleetGuard(EventLoop& loop, std::string region, FleetLine& fleet, const DrainLease& lease,
                       Handlers handlers)
    : loop_(loop),
      region_(std::move(region)),
      fleet_(fleet),
      lease_(lease),
      handlers_(std::move(handlers)),
      answered_ms_(loop.now_ms()),
      timer_(loop, [this] { look_again(); }) {
  look_again();
}

void FleetGuard::look_again() {
  fleet_.run([](const Ask& ask) { return look(ask); },
             [this](const Result<std::vector<RegionSight>>& sight) { take(sight); });
}

void FleetGuard::take(const Result<std::vector<RegionSight>>& sight) {
  timer_.arm(kEveryMs);
  if (!sight) {
    if (loop_.now_ms() - answered_ms_ > kMostSilentMs)
      handlers_.on_danger("the control plane does not answer: " + sight.error().context);
    return;
  }
  answered_ms_ = loop_.now_ms();
  handlers_.on_sight(*sight);
  std::string danger = danger_in(*sight, region_);
  if (danger.empty()) danger = danger_to_drain(*sight);
  if (!danger.empty()) handlers_.on_danger(danger);
}

std::string FleetGuard::danger_to_drain(const std::vector<RegionSight>& sight) {
  const auto region =
      std::find_if(sight.begin(), sight.end(), [&](const RegionSight& each) { return each.name == region_; });
  const std::uint64_t seq = region == sight.end() ? 0 : region->drain_seq;
  // Answers come in the order of the questions, so a later entry is not of this drill.
  if (seq > lease_.seq())
    return "somebody else has started a drain of " + region_ + " (" + region->drained_by + ")";
  // A node may be a moment behind the one that took the drain.
  const bool is_gone = seq == 0 && lease_.seq() != 0;
  without_drain_ = is_gone ? without_drain_ + 1 : 0;
  return without_drain_ > 1 ? "somebody has ended the drain of " + region_ : "";
}

}  // namespace meridian::drill
