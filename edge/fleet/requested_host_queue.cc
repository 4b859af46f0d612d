#include "edge/fleet/requested_host_queue.h"

#include <utility>

#include "lib/wire/report.h"

namespace meridian::edge {

void RequestedHostQueue::add(std::vector<std::string> hosts, std::int64_t now_ms) {
  if (now_ms - expired_at_ms_ >= kRepeatMs / 4) {
    std::erase_if(queued_at_ms_, [now_ms](const auto& host) { return now_ms - host.second >= kRepeatMs; });
    expired_at_ms_ = now_ms;
  }
  for (std::string& host : hosts) {
    const bool has_room = queued_at_ms_.size() < kMaxHosts && waiting_.size() < kMaxHosts;
    if (has_room && queued_at_ms_.try_emplace(host, now_ms).second) waiting_.push_back(std::move(host));
  }
}

const std::vector<std::string>& RequestedHostQueue::current_batch(std::int64_t now_ms) {
  if (!batch_.empty() && now_ms - batch_began_ms_ < batch_life_ms_) return batch_;
  // The limit in bytes leaves room in the report for its other large members.
  constexpr std::size_t kMaxBatchBytes = 8192;
  batch_.clear();
  batch_began_ms_ = now_ms;
  for (std::size_t bytes = 0;
       !waiting_.empty() && batch_.size() < wire::kMaxRequestedHosts && bytes < kMaxBatchBytes;) {
    bytes += batch_.emplace_back(std::move(waiting_.front())).size();
    waiting_.pop_front();
  }
  return batch_;
}

}  // namespace meridian::edge
