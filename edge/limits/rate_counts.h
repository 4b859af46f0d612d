#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include "edge/limits/count_sender.h"
#include "edge/limits/rate_table.h"
#include "edge/limits/region_roll.h"
#include "lib/base/result.h"
#include "lib/stats/registry.h"

namespace meridian::edge::limits {

// The counts of an edge's rate limits, here and in its region. A thread of its own tells the other
// edges, so that neither a request nor a reload delays that. The thread begins with the first limit across a
// region. Created, configured and destroyed on the main thread.
class RateLimitCounters {
 public:
  explicit RateLimitCounters(std::size_t max_keys) : table_(max_keys, system_random().u64()) {}
  ~RateLimitCounters();
  RateLimitCounters(const RateLimitCounters&) = delete;
  RateLimitCounters& operator=(const RateLimitCounters&) = delete;

  struct Peer {
    RateLimitPeers::Member member;
    http::ServerEndpoint server;
  };
  // The other edges of the region; none where no limit holds across it. `hop`: see CountSender::use().
  [[nodiscard]] Result<void> set_peers(std::vector<Peer> peers, std::string hop);
  void report_metrics(stats::MetricSink& to) const;

  // --- any thread ---
  RateLimitTable& table() { return table_; }
  bool has_peers() const { return has_peers_.load(std::memory_order_relaxed); }
  double quota_share() const { return peer_tracker_.quota_share(); }
  // Takes the message of another edge. Returns the status of the answer.
  int receive_counts(std::string_view edge, std::string_view text, std::int64_t now_ms);

 private:
  [[nodiscard]] Result<void> start();
  void update_senders(const std::vector<Peer>& peers, const std::string& hop);
  void send_counts();

  RateLimitTable table_;
  RateLimitPeers peer_tracker_;
  std::atomic<bool> has_peers_{false};
  std::atomic<std::uint64_t> dropped_{0};
  // Used by the thread.
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<Resolver> resolver_;
  std::map<std::string, std::unique_ptr<RateCountSender>> senders_;
  std::unique_ptr<Timer> timer_;
  std::int64_t last_sent_ms_ = 0;
  std::thread thread_;
};

}  // namespace meridian::edge::limits
