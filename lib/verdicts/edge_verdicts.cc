#include "lib/verdicts/edge_verdicts.h"

#include <algorithm>
#include <set>

namespace meridian::verdicts {

// The count also runs while the leader decides, because a verdict depends on the doubts before it.
void EdgeVerdicts::count_votes(const Evidence& evidence, std::int64_t now_ms) {
  std::set<std::string> regions;
  for (const wire::RegionHealthVerdict& verdict : evidence.leaders) regions.insert(verdict.region);
  for (const ObserverReport& report : evidence.reports) {
    regions.insert(report.region);
    for (const wire::HealthObservation& seen : report.observations) regions.insert(seen.region);
  }
  leader_.set_received(evidence.leaders);
  own_.import_verdicts(leader_.update([](const auto&) { return false; }), now_ms);
  own_.set_probe_interval(evidence.probe_interval_ms);
  own_.count_votes(evidence.reports, std::vector(regions.begin(), regions.end()), now_ms);
  fallback_.update(own_.local_verdicts(), false, now_ms);
  if (evidence.hears_leader)
    own_.apply_leader_verdicts(evidence.leaders);
  else
    own_.confirm_recoveries();
}

std::optional<std::vector<wire::RegionHealthVerdict>> EdgeVerdicts::update(const Evidence& evidence,
                                                                           std::int64_t now_ms) {
  count_votes(evidence, now_ms);
  if (evidence.hears_leader || !heard_ms_) heard_ms_ = now_ms;
  const std::int64_t silent_ms = now_ms - *heard_ms_;
  if (silent_ms >= kTakeOverMs) deciding_until_ms_ = now_ms + kHandBackMs;
  if (now_ms >= deciding_until_ms_) return std::nullopt;

  std::vector<wire::RegionHealthVerdict> in_force =
      own_.merge_with_leader_verdicts(evidence.leaders, evidence.hears_leader);
  const std::string& region = evidence.reports.front().region;
  auto own = std::ranges::find(in_force, region, &wire::RegionHealthVerdict::region);
  if (own == in_force.end()) own = in_force.insert(own, {region, {}, {}, 0, {}});
  if (silent_ms >= kStaleMs) {
    const bool is_observed = std::ranges::any_of(evidence.reports, [&](const ObserverReport& report) {
      return std::ranges::contains(report.observations, region, &wire::HealthObservation::region);
    });
    if (!is_observed) own->faults.clear();
    if (!is_observed || own->state == wire::RegionHealthState::kIll)
      own->state = wire::RegionHealthState::kUp;
  }
  // One lost packet can look like isolation, so the edge's own opinion counts only if it can hear no vote.
  const bool is_deaf = std::ranges::all_of(evidence.reports.front().observations, [](const auto& each) {
    return each.state != wire::RegionHealthState::kUp;
  });
  if (!evidence.has_own_fault || !is_deaf) return in_force;
  std::set<std::string> probed;
  for (const wire::HealthObservation& seen : evidence.reports.front().observations)
    probed.insert(seen.region);
  own->state = wire::RegionHealthState::kDead;
  fallback_.apply(probed, in_force, true);
  return in_force;
}

}  // namespace meridian::verdicts
