#include "edge/limits/rate_limit_peers.h"

#include <algorithm>

namespace meridian::edge::limits {

void RateLimitPeers::set_members(const std::vector<Member>& members, std::int64_t now_ms) {
  const MutexLock lock(mutex_);
  std::map<std::string, PeerState, std::less<>> edges;
  for (const Member& member : members) {
    const auto before = edges_.find(member.name);
    PeerState& known = edges[member.name];
    known = before != edges_.end() ? before->second : PeerState{.silent_from_ms = now_ms + kSilentMs};
    known.is_leaving = member.is_leaving;
  }
  edges_.swap(edges);
}

RateLimitPeers::MessageStatus RateLimitPeers::record_message(std::string_view edge, std::uint64_t id,
                                                             std::int64_t now_ms) {
  const MutexLock lock(mutex_);
  const auto found = edges_.find(edge);
  if (found == edges_.end()) return MessageStatus::kUnknownSender;
  PeerState& known = found->second;
  known.silent_from_ms = now_ms + kSilentMs;
  known.is_exempt = false;
  if (std::find(known.ids.begin(), known.ids.end(), id) != known.ids.end()) return MessageStatus::kRepeated;
  known.ids[known.messages++ % known.ids.size()] = id;
  return MessageStatus::kNew;
}

void RateLimitPeers::mark_peer_without_regional_limits(std::string_view edge, std::int64_t now_ms) {
  const MutexLock lock(mutex_);
  const auto found = edges_.find(edge);
  if (found == edges_.end()) return;
  found->second.silent_from_ms = now_ms + kExemptMs;
  found->second.is_exempt = true;
}

bool RateLimitPeers::is_peer_without_regional_limits(std::string_view edge) const {
  const MutexLock lock(mutex_);
  const auto found = edges_.find(edge);
  return found != edges_.end() && found->second.is_exempt;
}

void RateLimitPeers::record_process_pause(std::int64_t paused_ms, std::int64_t now_ms) {
  const MutexLock lock(mutex_);
  for (auto& [name, known] : edges_) {
    known.silent_from_ms =
        std::max(known.silent_from_ms, std::min(known.silent_from_ms + paused_ms, now_ms + kSilentMs));
  }
}

void RateLimitPeers::update_quota_share(std::int64_t now_ms) {
  const MutexLock lock(mutex_);
  double all = 1, heard = 1;
  for (const auto& [name, known] : edges_) {
    if (known.is_leaving) continue;
    all += 1;
    if (now_ms < known.silent_from_ms) heard += 1;
  }
  quota_share_.store(heard / all, std::memory_order_relaxed);
}

}  // namespace meridian::edge::limits
