#include "lib/health/startup_health_check.h"

#include <algorithm>
#include <utility>

namespace meridian::health {

StartupHealthCheck::StartupHealthCheck(std::set<std::string> regions, const HealthCheckRules& rules,
                                       std::int64_t now_ms)
    : pending_(std::move(regions)),
      answer_at_ms_(now_ms + kMaxWaitMs),
      // End the startup check after the longest time that the fleet needs to declare a region dead. That is
      // the time for `fall` failed probes, plus the two probe intervals that the fleet waits before it trusts
      // a single observer.
      end_at_ms_(answer_at_ms_ + rules.fall * rules.timeout_ms + (rules.fall + 3) * rules.interval_ms),
      may_answer_(pending_.empty()) {}

void StartupHealthCheck::apply_health_results(std::span<const wire::HealthObservation> observations,
                                              std::span<const wire::RegionHealthVerdict> verdicts,
                                              std::int64_t now_ms) {
  for (const wire::HealthObservation& each : observations) {
    if (each.state == wire::RegionHealthState::kDead) continue;
    pending_.erase(each.region);
    has_answer_ = true;
  }
  for (const wire::RegionHealthVerdict& each : verdicts) {
    if (each.state == wire::RegionHealthState::kDead) pending_.erase(each.region);
  }
  if (now_ms >= end_at_ms_) pending_.clear();
  // Keep delaying DNS answers while any address in a responding region has a fault or no probe result yet,
  // because the fleet may be about to declare that address faulty.
  const bool has_doubt = std::any_of(observations.begin(), observations.end(), [](const auto& each) {
    return each.state != wire::RegionHealthState::kDead &&
           (!each.abstains.empty() || (each.faults && !each.faults->empty()));
  });
  may_answer_ = may_answer_ || (pending_.empty() && !has_doubt) || now_ms >= answer_at_ms_;
}

}  // namespace meridian::health
