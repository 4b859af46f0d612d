#include "edge/peers/peer_selector.h"

#include <algorithm>
#include <string>
#include <utility>

#include "lib/base/hash.h"
#include "lib/base/logger.h"

namespace meridian::edge {
namespace {

// The destination that stands for all routes of the requests that have avoided an edge.
constexpr upstream::RequestClassBreakers::Destination kDetour = 0;
// The time for a body at this rate is no wait.
constexpr std::uint64_t kUsualBytesPerMs = 1000;

std::string describe_route(std::string_view site, const PeerSelector::Peer& peer) {
  const std::string subject = peer.other_region.empty() ? "edge " + std::string(peer.name)
                                                        : (peer.is_shield ? "the shield " : "region ") +
                                                              std::string(peer.other_region);
  return "site " + std::string(site) + ": " + subject;
}

}  // namespace

upstream::RouteErrorMonitor::Route PeerSelector::Peer::route() const {
  return other_region.empty() ? hash_bytes(name) : ~hash_bytes(other_region);
}

bool PeerSelector::should_avoid(Breakers& breakers, std::string_view edge, bool& has_avoided) {
  if (!breakers.has_failures() || breakers.try_admit(class_, hash_bytes(edge), clock_.mono_ms()))
    return false;
  has_avoided = has_avoided || breakers.try_admit(class_, kDetour, clock_.mono_ms());
  return has_avoided;
}

PeerSelector::Use PeerSelector::choose_use(const Peer& peer, bool is_cache_only) {
  const Monitor::Route route = peer.route();
  if (route == left_route_ || should_avoid(outcomes_.hits, peer.name, has_avoided_hits_)) return Use::kNone;
  if (is_cache_only) return Use::kFull;
  for (Monitor* const monitor : {&outcomes_.refusals, &outcomes_.failures}) {
    if (!monitor->should_avoid(route, true, clock_.mono_ms())) continue;
    left_route_ = route;
    return Use::kCacheOnly;
  }
  if (!should_avoid(outcomes_.misses, peer.name, has_avoided_misses_)) return Use::kFull;
  if (avoided_region_.empty()) avoided_region_ = peer.other_region;
  return Use::kCacheOnly;
}

void PeerSelector::begin_attempt(const Peer& peer) {
  peer_ = peer;
  is_running_ = true;
  is_overdue_ = false;
  started_ms_ = clock_.mono_ms();
}

bool PeerSelector::should_stop_waiting() {
  const std::int64_t now_ms = clock_.mono_ms(), waited_ms = now_ms - started_ms_;
  const bool should_stop = !peer_.name.empty() && outcomes_.misses.is_faster_elsewhere(
                                                      class_, hash_bytes(peer_.name), waited_ms, now_ms);
  if ((should_stop || outcomes_.misses.is_overdue(class_, waited_ms)) && !std::exchange(is_overdue_, true)) {
    is_fetched_ = true;
    record_outcome(Breakers::Outcome::kCancelled);
  }
  return should_stop;
}

bool PeerSelector::should_repeat(const Peer& peer, int status, Source source) {
  constexpr int kGatewayTimeout = 504;
  if (source == Source::kStaleAfterError) status = kGatewayTimeout;
  Monitor& monitor = outcomes_.failures.is_error(status) ? outcomes_.failures : outcomes_.refusals;
  if (!monitor.is_error(status)) return false;
  // A comparison must neither repeat itself, nor risk a stale response, nor bypass a cached 4xx. An edge also
  // sends 5xx without a fetch, if its breakers are open.
  const bool may_compare =
      !repeated_ && source != Source::kStaleAfterError && (source == Source::kOrigin || status >= 500);
  const Monitor::Route route = peer.route();
  if (!(may_compare ? monitor.record_error(route, status, clock_.mono_ms()) : monitor.is_blocked(route)))
    return false;
  if (!repeated_) repeated_ = {peer, status};
  left_route_ = route;
  return true;
}

void PeerSelector::record_head(const Peer& peer, int status, Source source, bool is_timed) {
  peer_ = peer;
  is_fetched_ = source == Source::kOrigin;
  // The breakers leave errors to the monitors. An edge that sends a stale response has waited on purpose.
  if (status >= 400 || source == Source::kStaleAfterError) is_running_ = false;
  if (source != Source::kStaleAfterError) record_status(peer, status, is_fetched_);
  if (!is_timed) record_success();
}

void PeerSelector::record_status(const Peer& peer, int status, bool is_fetched) {
  for (Monitor* const monitor : {&outcomes_.refusals, &outcomes_.failures}) {
    if (!monitor->is_success(status)) continue;
    if (is_fetched && !peer.name.empty() && monitor->record_success(peer.route()))
      process_logger().info(describe_route(site_, peer) + " works again");
    if (repeated_ && monitor->is_error(repeated_->status) &&
        monitor->record_served_repetition(repeated_->peer.route(), is_fetched)) {
      process_logger().warning(describe_route(site_, repeated_->peer) + " gets " +
                               std::to_string(repeated_->status / 100) + "xx from the origin while other " +
                               (repeated_->peer.other_region.empty() ? "edges" : "regions") +
                               " do not; bypassing it");
    }
  }
}

void PeerSelector::set_paused(bool is_paused) {
  if (paused_ms_) started_ms_ += clock_.mono_ms() - *paused_ms_;
  paused_ms_ = is_paused ? std::optional(clock_.mono_ms()) : std::nullopt;
}

void PeerSelector::end_attempt(Breakers::Outcome outcome) {
  if (std::exchange(is_running_, false) && (!is_overdue_ || outcome == Breakers::Outcome::kServed))
    record_outcome(outcome);
}

void PeerSelector::record_outcome(Breakers::Outcome outcome) {
  const std::int64_t now_ms = clock_.mono_ms();
  const auto transfer_ms = static_cast<std::int64_t>(body_bytes_ / kUsualBytesPerMs);
  const Breakers::Attempt attempt{
      outcome, std::max<std::int64_t>(paused_ms_.value_or(now_ms) - started_ms_ - transfer_ms, 0)};
  if (has_avoided_hits_) outcomes_.hits.record(class_, kDetour, attempt, now_ms);
  // The edges of a region share their path to the origin, so the next of them is no detour.
  const bool is_same_path = !avoided_region_.empty() && peer_.other_region == avoided_region_;
  if (has_avoided_misses_ && !is_same_path && (is_fetched_ || peer_.name.empty()))
    outcomes_.misses.record(class_, kDetour, attempt, now_ms);
  if (peer_.name.empty()) return;
  if (is_fetched_) outcomes_.misses.record(class_, hash_bytes(peer_.name), attempt, now_ms);
  // A fast miss has crossed the same path as a hit.
  if (!is_fetched_ || (outcome == Breakers::Outcome::kServed && attempt.waited_ms < Breakers::kLongWaitMs))
    outcomes_.hits.record(class_, hash_bytes(peer_.name), attempt, now_ms);
}

}  // namespace meridian::edge
