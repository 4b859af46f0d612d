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

// Tracks which other edges of the region send their counts to this one. A silent edge may still serve
// clients, so its share of every limit is left to it. Times are monotonic. Any thread.
class RateLimitPeers {
 public:
  static constexpr std::int64_t kSilentMs = 3000;
  // An edge that has said that it counts nothing is asked again long before this has passed.
  static constexpr std::int64_t kExemptMs = 30'000;

  struct Member {
    std::string name;
    bool is_leaving = false;  // the edge drains, and no longer has a share
  };
  // The other edges. New ones count as heard now.
  void set_members(const std::vector<Member>& members, std::int64_t now_ms) EXCLUDES(mutex_);

  enum class MessageStatus : std::uint8_t { kNew, kRepeated, kUnknownSender };
  // A message with this id has come.
  MessageStatus record_message(std::string_view edge, std::uint64_t id, std::int64_t now_ms) EXCLUDES(mutex_);
  // The edge has no limit across the region, and so needs no share.
  void mark_exempt(std::string_view edge, std::int64_t now_ms) EXCLUDES(mutex_);
  // Whether the edge's last known state is that it needs no share.
  bool is_exempt(std::string_view edge) const EXCLUDES(mutex_);

  // Notes that this process has not run for this long. The pause does not count as silence of the others.
  void record_process_pause(std::int64_t paused_ms, std::int64_t now_ms) EXCLUDES(mutex_);
  // Updates share() for the current time.
  void update_quota_share(std::int64_t now_ms) EXCLUDES(mutex_);
  // The part of a limit that this edge and those that report to it may use together.
  double quota_share() const { return quota_share_.load(std::memory_order_relaxed); }

 private:
  struct PeerState {
    std::int64_t silent_from_ms = 0;
    bool is_leaving = false;
    bool is_exempt = false;
    // The ids of the last messages. During an upgrade two processes send under one name.
    std::array<std::uint64_t, 16> ids = {};
    std::size_t messages = 0;
  };
  // Guards what is known of the edges. Held for one message, or for one pass over the region.
  mutable Mutex mutex_;
  std::map<std::string, PeerState, std::less<>> edges_ GUARDED_BY(mutex_);
  std::atomic<double> quota_share_{1};
};

}  // namespace meridian::edge::limits
