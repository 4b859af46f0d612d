#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/mutex.h"

namespace meridian::edge::limits {

// Tracks which other edges of the region send their rate limit counts to this edge. A silent edge may still
// serve clients, so its share of every limit stays reserved for it. Times are monotonic. Thread-safe.
class RateLimitPeers {
 public:
  static constexpr std::int64_t kSilentMs = 3000;
  // Another edge may report that it has no region-wide rate limits. For this long afterwards, no quota is
  // reserved for it. It is polled again well before the time ends.
  static constexpr std::int64_t kExemptMs = 30'000;

  struct Member {
    std::string name;
    bool is_leaving = false;  // true if the edge is draining and no longer has a share of the quota
  };
  // Sets the other edges of the region. A new edge gets kSilentMs to send its first message before it counts
  // as silent.
  void set_members(const std::vector<Member>& members, std::int64_t now_ms) EXCLUDES(mutex_);

  enum class MessageStatus : std::uint8_t { kNew, kRepeated, kUnknownSender };
  // Records a message from `edge`. Returns whether it is new, a duplicate, or from an unknown edge.
  MessageStatus record_message(std::string_view edge, std::uint64_t id, std::int64_t now_ms) EXCLUDES(mutex_);
  // Records that the edge has no region-wide limit, and so needs no share of the quota.
  void mark_peer_without_regional_limits(std::string_view edge, std::int64_t now_ms) EXCLUDES(mutex_);
  // Returns true if the edge last reported that it needs no share of the quota.
  bool is_peer_without_regional_limits(std::string_view edge) const EXCLUDES(mutex_);

  // Records that this process was suspended for `paused_ms`. That time does not count as silence of the other
  // edges.
  void record_process_pause(std::int64_t paused_ms, std::int64_t now_ms) EXCLUDES(mutex_);
  // Updates quota_share() for the current time.
  void update_quota_share(std::int64_t now_ms) EXCLUDES(mutex_);
  // Returns the fraction of a region-wide limit that this edge and its responsive peers may use together. The
  // rest is reserved for peers that have stopped sending their counts.
  double quota_share() const { return quota_share_.load(std::memory_order_relaxed); }

 private:
  struct PeerState {
    std::int64_t silent_from_ms = 0;
    bool is_leaving = false;
    bool is_exempt = false;
    // IDs of the latest messages, for deduplication. During an upgrade, two processes send under one name.
    std::array<std::uint64_t, 16> ids = {};
    std::size_t messages = 0;
  };
  // Guards `edges_`. Held for one message, or for one pass over the region.
  mutable Mutex mutex_;
  std::map<std::string, PeerState, std::less<>> edges_ GUARDED_BY(mutex_);
  std::atomic<double> quota_share_{1};
};

}  // namespace meridian::edge::limits
