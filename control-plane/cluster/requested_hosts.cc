#include "control-plane/cluster/requested_hosts.h"

namespace meridian::control {

RequestedHosts::RequestedHosts(EdgeReports& reports) : reports_(reports) { reports_.add_observer(*this); }

RequestedHosts::~RequestedHosts() { reports_.remove_observer(*this); }

std::vector<std::string> RequestedHosts::list(std::int64_t now_ms) const {
  std::vector<std::string> hosts;
  for (const auto& [host, at_ms] : reported_at_ms_) {
    if (now_ms - at_ms < kWindowMs) hosts.push_back(host);
  }
  return hosts;
}

void RequestedHosts::on_report(const std::string& edge) {
  const EdgeReports::EdgeStatus* const status = reports_.find(edge);
  if (status == nullptr) return;
  make_room(status->received_ms);
  for (const std::string& host : status->report.requested_hosts) {
    if (reported_at_ms_.size() < kMaxHosts || reported_at_ms_.contains(host))
      reported_at_ms_[host] = status->received_ms;
  }
}

// Edges name a host with steady traffic every minute. So a full table keeps only the last minutes, and random
// names under a wildcard cannot displace such a host.
void RequestedHosts::make_room(std::int64_t now_ms) {
  constexpr std::int64_t kIntervalMs = 60'000;
  if (now_ms - cleaned_at_ms_ < kIntervalMs) return;
  cleaned_at_ms_ = now_ms;
  const std::int64_t max_age_ms = reported_at_ms_.size() < kMaxHosts ? kWindowMs : 3 * kIntervalMs;
  std::erase_if(reported_at_ms_, [&](const auto& host) { return now_ms - host.second >= max_age_ms; });
}

}  // namespace meridian::control
