#include "lib/health/outage_history.h"

#include <algorithm>

namespace meridian::health {
namespace {

// A longer outage gets a verdict, whose relapses the hysteresis counts. It keeps a small weight, because it
// may consist of several whose uptimes no probe has met.
constexpr int kMaxOutage = 16, kLongOutageWeight = 2;
constexpr int kUptimePerDowntime = 8, kMaxUptime = 40;
constexpr int kExtraPatience = 8, kMinPatience = 16, kMaxPatience = kMaxUptime + kExtraPatience;

}  // namespace

void OutageHistory::record_downtime(int ticks) { running_ = std::min(running_ + ticks, kMaxUptime + 1); }

void OutageHistory::record_uptime(int ticks) {
  if (running_ > kMaxUptime) *this = {};
  if (running_ > kMaxOutage) running_ = kLongOutageWeight;
  if (running_ > 0) {
    const bool continues = continues_series();
    patience_ = continues ? std::clamp(uptime_ + kExtraPatience, kMinPatience, kMaxPatience) : 0;
    downtime_ = std::min(running_ + (continues ? downtime_ : 0), kMaxUptime);
    running_ = uptime_ = 0;
  }
  uptime_ = std::min(uptime_ + ticks, kMaxPatience);
}

bool OutageHistory::continues_series() const {
  return downtime_ > 0 &&
         (uptime_ < patience_ || uptime_ <= std::min(kUptimePerDowntime * downtime_, kMaxUptime));
}

bool OutageHistory::is_flapping(int min_downtime) const {
  const bool has_repeated = uptime_ < patience_ || (running_ > 0 && continues_series());
  return has_repeated && running_ <= kMaxOutage && downtime_ + running_ >= min_downtime;
}

}  // namespace meridian::health
