#include "origin/upstream/distance/origin_rtt_meter.h"

namespace meridian::upstream {

std::optional<std::int64_t> OriginRttMeter::poll_rtt_us(const std::shared_ptr<SharedUpstreamGroup>& group) {
  constexpr std::size_t kMaxRunning = 64;
  std::int64_t sum_us = 0, reachable = 0;
  bool is_pending = false;
  for (std::size_t i = 0; i < group->target_count(); ++i) {
    SharedTargetState& target = group->target(i);
    if (target.options().backup || target.packet_loss().is_lossy()) continue;
    TargetDistance& distance = target.distance();
    if (distance.is_current(loop_.now_ms())) {
      const std::int64_t rtt_us = distance.rtt_us();
      sum_us += rtt_us;
      reachable += rtt_us > 0 ? 1 : 0;
      continue;
    }
    is_pending = true;
    if (running_.size() == kMaxRunning || !distance.try_claim_measurement(loop_.now_ms())) continue;
    ++target.counters().connects;
    const auto place = running_.insert(running_.end(), {group, nullptr});
    place->connector =
        std::make_unique<Connector>(loop_, resolver_, target, group->tls_context(), group->options(),
                                    [this, place, &distance](const Result<std::unique_ptr<Stream>>& stream) {
                                      if (!stream) distance.record_failed_measurement(loop_.now_ms());
                                      running_.erase(place);
                                    });
  }
  if (is_pending) return std::nullopt;
  return reachable == 0 ? 0 : sum_us / reachable;
}

}  // namespace meridian::upstream
