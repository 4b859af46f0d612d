#include "edge/limits/load_shed_policy.h"

#include <algorithm>
#include <tuple>

namespace meridian::edge::limits {
namespace {

// Shedding thresholds, all in multiples of Thresholds::lag_us:
// - kStandingLags: how long the lag must stay high before any shedding starts
// - kSevereLags: how long it must stay very high before cache hits are shed
// - kFirstMiss, kAllMisses: the lag at which shedding of cache misses starts, and peaks
// - kFirstHit, kAllHits: the same for cache hits
constexpr std::int64_t kStandingLags = 20, kSevereLags = 40;
constexpr double kFirstMiss = 2, kAllMisses = 6, kFirstHit = 8, kAllHits = 16;
constexpr unsigned kStandingRounds = 4;
// During an overload, the lag and queue thresholds are divided by this value. The edge then allows only a
// quarter of the concurrent streams, which shrinks the queue to a quarter. That must not be mistaken for the
// end of the overload.
constexpr std::int64_t kRecoveryDivisor = 4;
constexpr std::int64_t kRecoveryMs = 10'000;

double ramp(double value, double from, double to) {
  return std::clamp((value - from) / (to - from), 0.0, 1.0);
}

void apply_resource_usage(double used, ShedReason cause, ShedLevel& to) {
  to.fewer_streams = used >= (to.fewer_streams ? 0.85 : 0.90);
  to.misses = ramp(used, 0.95, 0.98);
  to.cause = cause;
}

}  // namespace

bool LoadShedPolicy::record_load_sample(const LoopRoundSample& round, const Thresholds& bounds,
                                        std::int64_t now_ms) {
  if (bounds.lag_us == 0) {
    lag_ = {};
    return false;
  }
  const std::uint64_t least = lag_.fewer_streams ? bounds.queue / kRecoveryDivisor : bounds.queue;
  const std::int64_t lag_us = round.requests >= least ? round.work_us : 0;
  if (!lag_.fewer_streams) {
    detect_standing_queue(lag_us, bounds, now_ms);
    return lag_us >= bounds.lag_us;
  }
  lags_ += (std::min(static_cast<double>(lag_us) / static_cast<double>(bounds.lag_us), kAllHits) - lags_) / 2;
  severe_us_ = lags_ >= kAllMisses ? severe_us_ + lag_us : 0;
  const bool is_severe = severe_us_ >= kSevereLags * bounds.lag_us;
  lag_.hits = is_severe ? ShedLevel::kMaxHits * ramp(lags_, kFirstHit, kAllHits) : 0;
  // Keep shedding all cache misses for a while after hits were last shed. The lag may be low only because
  // hits are being shed, which does not mean that there is capacity for misses.
  if (lag_.hits > 0) no_misses_until_ms_ = now_ms + kSevereLags * bounds.lag_us / 1000;
  lag_.misses = now_ms < no_misses_until_ms_ ? 1 : ramp(lags_, kFirstMiss, kAllMisses);
  const bool is_busy = lag_us >= bounds.lag_us / kRecoveryDivisor;
  if (is_busy) busy_ms_ = now_ms;
  if (now_ms - busy_ms_ >= kRecoveryMs) lag_ = {};
  return is_busy;
}

void LoadShedPolicy::detect_standing_queue(std::int64_t lag_us, const Thresholds& bounds,
                                           std::int64_t now_ms) {
  const bool is_long = lag_us >= bounds.lag_us;
  standing_us_ = is_long ? standing_us_ + lag_us : 0;
  standing_rounds_ = is_long ? standing_rounds_ + 1 : 0;
  if (standing_us_ < kStandingLags * bounds.lag_us || standing_rounds_ < kStandingRounds) return;
  lag_.fewer_streams = true;
  lags_ = 1;
  busy_ms_ = now_ms;
  standing_us_ = severe_us_ = 0;
  standing_rounds_ = 0;
}

void LoadShedPolicy::record_load_sample(double memory, double descriptors) {
  apply_resource_usage(memory, ShedReason::kMemory, memory_);
  memory_.hits = ShedLevel::kMaxHits * ramp(memory, kFullMemory, 1);
  // Under file descriptor pressure, shed at most half of the misses, because many can still succeed. A miss
  // that reuses an idle origin connection needs no new descriptor. Neither does a hit, so hits are not shed.
  apply_resource_usage(descriptors, ShedReason::kDescriptors, descriptors_);
  descriptors_.misses /= 2;
}

ShedLevel LoadShedPolicy::shed_level() const {
  return std::max({lag_, memory_, descriptors_}, [](const ShedLevel& a, const ShedLevel& b) {
    return std::tie(a.hits, a.misses, a.fewer_streams) < std::tie(b.hits, b.misses, b.fewer_streams);
  });
}

}  // namespace meridian::edge::limits
