#include "edge/problems/repeated_host_tracker.h"

namespace meridian::edge {

void RepeatedHostTracker::add(const std::string& host, std::uint64_t requests, std::int64_t now_ms) {
  if (hosts_.size() >= kMaxHosts && !hosts_.contains(host)) return;
  Tally& tally = hosts_.try_emplace(host, Tally{0, now_ms + kWindowMs}).first->second;
  tally.requests += requests;
  if (tally.requests >= kMinRequests) tally.until_ms = now_ms + kKeepMs;
}

std::vector<std::string> RepeatedHostTracker::collect_repeated(std::int64_t now_ms) {
  // When the table fills up, make room by dropping the names that were seen only once.
  const std::uint64_t min_requests = hosts_.size() > kMaxHosts / 2 ? 2 : 1;
  std::erase_if(hosts_, [&](const auto& each) {
    return each.second.until_ms <= now_ms || each.second.requests < min_requests;
  });
  std::vector<std::string> repeated;
  for (const auto& [host, tally] : hosts_) {
    if (tally.requests >= kMinRequests) repeated.push_back(host);
  }
  return repeated;
}

}  // namespace meridian::edge
