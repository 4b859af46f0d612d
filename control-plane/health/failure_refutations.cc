#include "control-plane/health/failure_refutations.h"

#include <utility>

namespace meridian::control {

void FailureRefutations::record_reports(std::span<const ObserverReport> reports, std::int64_t now_ms) {
  std::map<std::string, Failure> before = std::exchange(failures_, {});
  for (const ObserverReport& report : reports) {
    for (const wire::HealthObservation& seen : report.observations) {
      if (!is_flawless(seen))
        failures_[seen.region] = before.try_emplace(seen.region, Failure{now_ms}).first->second;
    }
  }
}

void FailureRefutations::record_served(const std::set<std::string>& regions, std::int64_t at_ms,
                                       std::int64_t notice_ms) {
  for (auto& [region, failure] : failures_) {
    const bool is_refuted = regions.contains(region) && at_ms - failure.since_ms >= notice_ms;
    failure.refuted_until_ms = is_refuted ? at_ms + kLifetimeMs : 0;
  }
}

std::set<std::string> FailureRefutations::refuted_regions(std::int64_t now_ms) const {
  std::set<std::string> regions;
  for (const auto& [region, failure] : failures_) {
    if (now_ms < failure.refuted_until_ms) regions.insert(region);
  }
  return regions;
}

}  // namespace meridian::control
