#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "edge/tiers/memcached/ketama_ring.h"
#include "edge/tiers/memcached/value.h"
#include "edge/tiers/tier.h"
#include "lib/base/circuit_breaker.h"
#include "lib/base/error.h"
#include "lib/base/log_rate_limiter.h"
#include "lib/base/logger.h"
#include "lib/stats/registry.h"

namespace meridian::memcached {

struct ServerPoolOptions {
  std::vector<ServerAddress> servers = {};
  std::uint64_t max_object_bytes = 64 * 1024;  // limit on the combined size of key, head and body
  std::int64_t get_budget_ms = 20;
  std::int64_t timeout_ms = 50;
  // Queue limits, per worker and server.
  unsigned queue = 1024;
  std::uint64_t write_queue_bytes = 4ULL << 20U;
  unsigned breaker_failures = 3;
  std::int64_t breaker_open_ms = 1000;
  std::uint32_t keep_stale_s = 3600;
  std::int64_t stats_interval_ms = 10'000;
  Logger logger = {};
};

// Outcome of a memcached get. The names of these values, and of WriteResult and RemovalResult, are used as
// metric labels.
enum class GetResult : std::uint8_t {
  kHit,
  kMiss,
  kRejected,   // the value is damaged or belongs to another key
  kLate,       // no reply within the time budget
  kFailed,     // the connection failed, or the server reported an error
  kRefused,    // the circuit breaker is open
  kShed,       // the queue for the server is full
  kCancelled,  // the caller cancelled the get
};
inline constexpr std::size_t kGetResultCount = 8;
enum class WriteResult : std::uint8_t { kStored, kFailed, kRefused, kShed };
inline constexpr std::size_t kWriteResultCount = 4;
enum class RemovalResult : std::uint8_t { kDone, kFailed };
inline constexpr std::size_t kRemovalResultCount = 2;
std::string_view name_of(GetResult end);
std::string_view name_of(WriteResult end);
std::string_view name_of(RemovalResult end);

using AtomicCounter = std::atomic<std::uint64_t>;

// The state of one server, shared by all workers.
struct ServerState {
  ServerState(ServerAddress where, const ServerPoolOptions& options)
      : address(std::move(where)),
        name(address.name()),
        breaker(options.breaker_failures, 0, options.breaker_open_ms) {}
  void count_result(GetResult end) {
    gets[static_cast<std::size_t>(end)].fetch_add(1, std::memory_order_relaxed);
  }
  void count_result(WriteResult end) {
    writes[static_cast<std::size_t>(end)].fetch_add(1, std::memory_order_relaxed);
  }
  void count_result(RemovalResult end) {
    removals[static_cast<std::size_t>(end)].fetch_add(1, std::memory_order_relaxed);
  }

  const ServerAddress address;
  const std::string name;
  CircuitBreaker breaker;
  std::array<AtomicCounter, kGetResultCount> gets{};
  std::array<AtomicCounter, kWriteResultCount> writes{};
  std::array<AtomicCounter, kRemovalResultCount> removals{};
  std::array<AtomicCounter, kRejectReasonCount> rejects{};
  AtomicCounter late_answers{0};  // replies dropped because the get had already timed out
  AtomicCounter connects{0};
  AtomicCounter refused_connections{0};  // connections that the server refused because it has too many
  std::atomic<std::int64_t> last_refused_ms{0};  // time of the last refused connection; 0 if never
  LogRateLimiter pacer;                          // rate-limits log messages about refused connections
  // Connections that have failed with pending requests since the last reply, and the cause of the last one.
  AtomicCounter consecutive_failures{0};
  std::atomic<ErrorCode> last_failure{ErrorCode::kClosed};
  AtomicCounter waiting{0};        // requests waiting for a reply
  AtomicCounter waiting_bytes{0};  // bytes of values in pending writes

  // Latest statistics reported by the memcached server. They include the objects of all edges in the region.
  AtomicCounter objects{0}, bytes{0}, capacity_bytes{0}, evictions{0};
};

// The memcached servers of the region, shared by all workers of the process: which server has a key, the
// state of each server, and all counters. Outlives the workers' tiers. Every function may be called from any
// thread; there is no lock.
class ServerPool {
 public:
  [[nodiscard]] static Result<std::unique_ptr<ServerPool>> create(ServerPoolOptions options);

  const ServerPoolOptions& options() const { return options_; }
  std::size_t size() const { return servers_.size(); }
  ServerState& server(std::size_t index) { return *servers_[index]; }
  const ServerState& server(std::size_t index) const { return *servers_[index]; }
  std::size_t server_index_for_key(const MemcachedKey& key) const {
    return placement_->server_index_for_key(key.view());
  }
  // Returns true for exactly one worker per interval, which then requests the servers' statistics.
  bool try_claim_stats_poll(std::int64_t now_ms);
  void count_refused_object() { refused_objects_.fetch_add(1, std::memory_order_relaxed); }

  // Counts and logs that the server refused a connection because of its connection limit.
  void record_refused_connection(ServerState& server, std::int64_t now_ms) const;
  // Returns a warning for each server that hit its connection limit within the last minute.
  std::string connection_limit_warnings(std::int64_t now_ms) const;
  TierStats stats() const;
  // Reports the memcached metrics. Intended for Registry::add_scrape_callback().
  void report_metrics(stats::MetricSink& scrape, std::int64_t now_ms) const;

 private:
  ServerPool(ServerPoolOptions options, std::unique_ptr<KetamaRing> placement);

  const ServerPoolOptions options_;
  const std::unique_ptr<KetamaRing> placement_;
  std::vector<std::unique_ptr<ServerState>> servers_;
  AtomicCounter refused_objects_{0};
  std::atomic<std::int64_t> next_stats_poll_ms_{0};
};

}  // namespace meridian::memcached
