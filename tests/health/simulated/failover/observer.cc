#include "tests/health/simulated/failover/observer.h"

namespace meridian::failover {

void Observer::watch(std::span<const std::string> regions, std::int64_t now_ms) {
  targets_.clear();
  for (const std::string& region : regions)
    targets_.push_back({region, health::ProbeState(rules_), now_ms + dice_.between(0, rules_.interval_ms)});
}

bool Observer::step(const Troubles& troubles, std::int64_t now_ms) {
  bool has_news = false;
  for (health::Watching& each : targets_)
    has_news = each.step(now_ms, [&] { return probe(each.region, troubles); }) || has_news;
  return has_news;
}

health::ProbeResult Observer::probe(const std::string& region, const Troubles& troubles) {
  const std::int64_t usual_ms = 5 + static_cast<std::int64_t>(hash_bytes(self_.region + region) % 200);
  if (!troubles.is_open(self_.region, region)) return {0, rules_.timeout_ms, "timeout"};
  if (troubles.dead.contains(region)) return {0, usual_ms / 2, "refused"};
  if (troubles.ill.contains(region)) return {503, usual_ms};
  return {200, usual_ms + dice_.between(0, 50)};
}

std::vector<wire::HealthObservation> Observer::saw() const {
  std::vector<wire::HealthObservation> all;
  for (const health::Watching& each : targets_) {
    const bool may_say = kind_ == Kind::kEdge ? each.mind.is_state_known() : each.mind.has_ever_succeeded();
    if (may_say) all.push_back({each.region, each.mind.state(), each.mind.failure_reason()});
  }
  return all;
}

}  // namespace meridian::failover
