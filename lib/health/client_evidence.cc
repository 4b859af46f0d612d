#include "lib/health/client_evidence.h"

#include <algorithm>
#include <bit>

namespace meridian::health {
namespace {

constexpr std::size_t kClientWindowSeconds = 10, kQuietWindowSeconds = 30;
constexpr std::uint64_t kMinClientSamples = 4, kManyClientSamples = 20;
constexpr std::uint64_t kMinQuietConnections = 12;  // one browser opens up to six
// Bounds of the share of lossy samples, above the usual share.
constexpr double kMinLossyExcess = 0.3, kMaxCleanExcess = 0.1;
constexpr int kUsualLossSeconds = 120;
constexpr int kMinBusySeconds = 6;
// Another region's outage can last for days, and must not keep an edge without clients rated as lossy.
constexpr int kMaxRatingSeconds = 300;
constexpr int kRelayEvidenceSeconds = 18;
// Fetches that fail this long before any probe does have another cause.
constexpr int kOldFailureSeconds = 6;

}  // namespace

std::uint64_t ClientTraffic::connections(std::size_t family) const {
  std::uint64_t count = 0;
  for (const auto& [port, each] : new_connections) count += port.family == family ? each.sampled : 0;
  return count;
}

void ClientEvidence::record(const ClientTraffic& totals, bool is_incident) {
  const bool is_busy = !window_.empty() && totals.requests > window_.back().requests;
  busy_seconds_ = static_cast<std::uint16_t>(busy_seconds_ << 1 | (is_busy ? 1 : 0));
  age_seconds_ = std::min(age_seconds_ + 1, kMaxRatingSeconds);
  const ClientTraffic& last = window_.empty() ? totals : window_.back();
  const std::uint64_t failed = totals.failed_requests - last.failed_requests;
  misses_.record(totals.misses - last.misses, totals.failed_misses - last.failed_misses, is_incident);
  const bool has_succeeded = totals.requests - last.requests > failed;
  failing_seconds_ = !is_incident || has_succeeded ? 0 : failing_seconds_ + (failed > 0 ? 1 : 0);
  relayed_seconds_left_ = totals.relay_answers > last.relay_answers ? kRelayEvidenceSeconds
                          : failed > 0                              ? 0
                                                                    : std::max(relayed_seconds_left_ - 1, 0);
  // A relay replaces the origins of an edge that they do not admit.
  const bool is_answered = totals.origin_answers > last.origin_answers || relayed_seconds_left_ > 0;
  const bool fetches_fail =
      !is_answered && (failed_fetch_seconds_ > 0 || totals.origin_failures > last.origin_failures);
  failed_fetch_seconds_ = fetches_fail ? std::min(failed_fetch_seconds_ + 1, kOldFailureSeconds) : 0;
  if (!is_incident || !fetches_fail) is_fetch_failure_new_ = failed_fetch_seconds_ < kOldFailureSeconds;
  if (is_incident != is_incident_) {
    is_incident_ = is_incident;
    // The first probe fails a few seconds after the fault.
    // Clients that often pause have not vanished when they pause again.
    const int busy = std::popcount(busy_seconds_);
    const int span = 16 - std::countl_zero(busy_seconds_) - std::countr_zero(busy_seconds_);
    const bool is_busy_since_start = 16 - std::countl_zero(busy_seconds_) >= age_seconds_ - 2;
    was_busy_ = (busy >= kMinBusySeconds || is_busy_since_start) && 5 * busy >= 4 * span &&
                (busy_seconds_ & 0x3f) != 0;
    window_.clear();
  }
  was_busy_ = was_busy_ && !totals.is_drained;
  window_.push_back(totals);
  if (window_.size() > kQuietWindowSeconds + 1) window_.pop_front();
  for (std::size_t i = 0; i < families_.size(); ++i) {
    const ClientTraffic& usual_start =
        window_[window_.size() - std::min(window_.size(), kClientWindowSeconds + 1)];
    const bool is_quiet = !is_incident && totals.sampled[i] - usual_start.sampled[i] < kManyClientSamples;
    const ClientTraffic& first = is_quiet ? window_.front() : usual_start;
    const std::uint64_t sampled = totals.sampled[i] - first.sampled[i];
    Family& family = families_[i];
    // A quiet edge needs the whole window to show that the loss has ended.
    const std::uint64_t all_sampled = totals.sampled[i] - window_.front().sampled[i];
    const bool has_recovered =
        all_sampled >= 2 * kMinClientSamples && sampled >= 2 && totals.lossy[i] == first.lossy[i];
    family.unsampled_seconds = sampled > 0 ? 0 : std::min(family.unsampled_seconds + 1, kMaxRatingSeconds);
    if (!is_incident || has_recovered || family.unsampled_seconds == kMaxRatingSeconds ||
        family.connectivity == wire::Connectivity::kGood)
      family.connectivity = wire::Connectivity::kUnknown;
    if (sampled < kMinClientSamples) continue;
    // Old samples must not vouch for an uplink that has failed since.
    const ClientTraffic& recent = window_[window_.size() - std::min<std::size_t>(window_.size(), 3)];
    const bool is_fresh = totals.sampled[i] - recent.sampled[i] > totals.lossy[i] - recent.lossy[i];
    const auto lossy = static_cast<double>(totals.lossy[i] - first.lossy[i]);
    const double share = lossy / static_cast<double>(sampled), usual = family.usual_loss.back();
    // Without failed probes, it takes more samples to rule out chance.
    const bool has_enough = !is_quiet || totals.connections(i) - first.connections(i) >= kMinQuietConnections;
    const bool is_lossy = share - family.usual_loss.front() >= kMinLossyExcess;
    if (is_lossy && has_enough) family.connectivity = wire::Connectivity::kClientsLosePackets;
    if (!is_incident) {
      family.averaged_seconds = std::min(family.averaged_seconds + 1, kUsualLossSeconds);
      family.usual_loss.push_back(usual + (share - usual) / (family.averaged_seconds * (is_lossy ? 10 : 1)));
      if (family.usual_loss.size() > kQuietWindowSeconds) family.usual_loss.pop_front();
    } else if (share - usual <= kMaxCleanExcess && sampled >= 2 * kMinClientSamples && is_fresh) {
      family.connectivity = wire::Connectivity::kGood;
    }
  }
}

bool ClientEvidence::do_clients_suffer() const {
  return do_all_requests_fail() ||
         std::ranges::count(families_, wire::Connectivity::kClientsLosePackets, &Family::connectivity) > 0 ||
         (have_clients_vanished() && std::popcount(busy_seconds_ & 0x3ffU) <= 1);
}

// One busy second proves nothing, because the requests of lost clients are counted when they time out.
bool ClientEvidence::have_clients_vanished() const {
  return is_incident_ && was_busy_ && std::popcount(busy_seconds_ & 0xfU) <= 1;
}

}  // namespace meridian::health
