#include "lib/health/startup_health_check.h"

#include <algorithm>
#include <utility>

namespace meridian::health {

StartupHealthCheck::StartupHealthCheck(std::set<std::string> regions, const HealthCheckRules& rules,
                                       std::int64_t now_ms)
    : pending_(std::move(regions)),
      answer_at_ms_(now_ms + kMaxWaitMs),
      // End the startup check once any dead region must have been declared dead. That takes `fall` failed
      // probes, plus two probe intervals for which a single observer's report must persist.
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
  // Delay answering DNS queries while an address of a live region has failed a probe or has no result yet.
  // The fleet may be about to declare that address faulty.
  const bool has_doubt = std::any_of(observations.begin(), observations.end(), [](const auto& each) {
    return each.state != wire::RegionHealthState::kDead &&
           (!each.abstains.empty() || (each.faults && !each.faults->empty()));
  });
  may_answer_ = may_answer_ || (pending_.empty() && !has_doubt) || now_ms >= answer_at_ms_;
}

}  // namespace meridian::health
