#include "edge/telemetry/cache_outcome.h"

namespace meridian::edge {

void CacheOutcome::forwarded(stats::CacheResult result) {
  result_ = result;
  is_forwarded_ = true;
}

void CacheOutcome::throttled(std::string_view detail) {
  restarted();
  detail_ = detail;
}

void CacheOutcome::stale_instead(stats::Tier tier, std::int64_t ttl_s) {
  stale({}, tier, detail_);
  ttl_s_ = ttl_s;
}

void CacheOutcome::fetched(const Fetch& fetch, stats::Tier tier, bool is_stored, std::string_view detail) {
  if (fetch.is_collapsed) result_ = stats::CacheResult::kCollapsed;
  fetch_ = fetch;
  tier_ = tier;
  is_stored_ = is_stored;
  detail_ = detail;
  if (detail.empty() && is_stored && tier != stats::Tier::kOrigin)
    detail_ = tier == stats::Tier::kPeer ? "peer" : tier == stats::Tier::kShield ? "shield" : "";
}

void CacheOutcome::revalidated(const Fetch& fetch, stats::Tier tier) {
  result_ = stats::CacheResult::kRevalidated;
  fetch_ = fetch;
  tier_ = tier;
  is_stored_ = true;
}

void CacheOutcome::stale(const Fetch& fetch, stats::Tier tier, std::string_view reason) {
  result_ = stats::CacheResult::kStale;
  fetch_ = fetch;
  tier_ = tier;
  detail_ = reason;
}

void CacheOutcome::partial(bool will_store, std::string_view detail) {
  if (!has_result()) {
    result_ = stats::CacheResult::kMiss;
    miss_ = http::MissReason::kPartial;
    fetch_.status = 206;
  }
  is_forwarded_ = true;
  tier_ = stats::Tier::kOrigin;
  is_stored_ = will_store;
  detail_ = detail;
}

void CacheOutcome::first_slice_fetched(stats::Tier tier, bool is_collapsed) {
  tier_ = tier;
  fetch_.is_collapsed = fetch_.is_collapsed || is_collapsed;
}

void CacheOutcome::tunneled() {
  result_ = stats::CacheResult::kTunnel;
  tier_ = stats::Tier::kOrigin;
}

void CacheOutcome::redirected(std::string_view detail) {
  result_ = stats::CacheResult::kLocal;
  tier_ = stats::Tier::kNone;
  detail_ = detail;
}

void CacheOutcome::restarted() {
  const http::MissReason reason = miss_;
  *this = CacheOutcome();
  miss_ = reason;
}

}  // namespace meridian::edge
