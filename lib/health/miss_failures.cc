#include "lib/health/miss_failures.h"

#include <algorithm>
#include <numeric>

namespace meridian::health {
namespace {

constexpr std::size_t kMaxRecentShares = 6;
constexpr int kMaxUsualSeconds = 600;
// An edge needs this long to bypass a shield or relay that it has lost.
constexpr int kMinIncidentSeconds = 6;
// Bounds of the share of failures, above the usual share.
constexpr double kMinRise = 0.4, kMaxRecoveredRise = 0.2;

}  // namespace

void MissFailures::record(std::uint64_t misses, std::uint64_t failed, bool is_incident) {
  const double share = static_cast<double>(failed) / static_cast<double>(std::max<std::uint64_t>(misses, 1));
  if (!is_incident) {
    if (misses > 0) {
      usual_seconds_ = std::min(usual_seconds_ + 1, kMaxUsualSeconds);
      usual_ += (share - usual_) / usual_seconds_;
    }
    // A fault begins some seconds before the first probe fails.
    if (misses > 0 || incident_seconds_ > 0) recent_.assign(failed > 0 ? 1 : 0, share);
    incident_seconds_ = 0;
    has_risen_ = false;
    return;
  }
  if (misses > 0) recent_.push_back(share);
  if (recent_.size() > kMaxRecentShares) recent_.pop_front();
  incident_seconds_ = std::min(incident_seconds_ + 1, kMinIncidentSeconds);
  // A single client that leaves is no evidence.
  const bool has_repeated = std::ranges::count(recent_, 0.0) + 2 <= std::ssize(recent_);
  if (incident_seconds_ < kMinIncidentSeconds || recent_.empty()) return;
  const double rise =
      std::accumulate(recent_.begin(), recent_.end(), 0.0) / static_cast<double>(recent_.size()) - usual_;
  has_risen_ = has_risen_ ? rise > kMaxRecoveredRise : rise >= kMinRise && has_repeated && recent_.back() > 0;
}

}  // namespace meridian::health
