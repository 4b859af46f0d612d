#include "edge/tiers/memcached/server_pool.h"

namespace meridian::memcached {
namespace {

constexpr std::int64_t kWarningPeriodMs = 60'000;

std::uint64_t get(const AtomicCounter& count) { return count.load(std::memory_order_relaxed); }

template <class End, std::size_t kEnds>
void report_results(stats::MetricSink& scrape, stats::SourcedMetric metric, std::string_view server,
                    const std::array<AtomicCounter, kEnds>& counts) {
  for (std::size_t i = 0; i < kEnds; ++i) {
    scrape.report_value(metric, static_cast<double>(get(counts[i])), {server, name_of(static_cast<End>(i))});
  }
}

void report_breaker(stats::MetricSink& scrape, const ServerState& server, std::int64_t now_ms) {
  using State = CircuitBreaker::State;
  constexpr std::array<std::pair<State, std::string_view>, 3> kStates = {
      {{State::kClosed, "closed"}, {State::kOpen, "open"}, {State::kHalfOpen, "half-open"}}};
  const State now = server.breaker.state(now_ms);
  for (const auto& [state, name] : kStates) {
    scrape.report_value(stats::SourcedMetric::kMemcachedBreaker, state == now ? 1 : 0, {server.name, name});
  }
}

std::string connection_limit_message(const ServerState& server) {
  return server.name +
         " refuses connections because it has reached its connection limit: raise its limit (memcached -c)";
}

}  // namespace

std::string_view name_of(GetResult end) {
  constexpr std::array<std::string_view, kGetResultCount> kNames = {
      "hit", "miss", "rejected", "late", "failed", "refused", "shed", "cancelled"};
  return kNames[static_cast<std::size_t>(end)];
}
std::string_view name_of(WriteResult end) {
  constexpr std::array<std::string_view, kWriteResultCount> kNames = {"stored", "failed", "refused", "shed"};
  return kNames[static_cast<std::size_t>(end)];
}
std::string_view name_of(RemovalResult end) { return end == RemovalResult::kDone ? "done" : "failed"; }

Result<std::unique_ptr<ServerPool>> ServerPool::create(ServerPoolOptions options) {
  auto placement = KetamaRing::create(options.servers);
  if (!placement) return Failure(placement.error());
  return std::unique_ptr<ServerPool>(new ServerPool(std::move(options), std::move(*placement)));
}

ServerPool::ServerPool(ServerPoolOptions options, std::unique_ptr<KetamaRing> placement)
    : options_(std::move(options)), placement_(std::move(placement)) {
  for (const ServerAddress& address : options_.servers) {
    servers_.push_back(std::make_unique<ServerState>(address, options_));
  }
}

bool ServerPool::try_claim_stats_poll(std::int64_t now_ms) {
  std::int64_t due = next_stats_poll_ms_.load(std::memory_order_relaxed);
  return now_ms >= due &&
         next_stats_poll_ms_.compare_exchange_strong(due, now_ms + options_.stats_interval_ms);
}

void ServerPool::record_refused_connection(ServerState& server, std::int64_t now_ms) const {
  server.refused_connections.fetch_add(1, std::memory_order_relaxed);
  server.last_refused_ms.store(now_ms, std::memory_order_relaxed);
  if (server.pacer.should_log(now_ms))
    options_.logger.warning("cache.memcached: " + connection_limit_message(server));
}

std::string ServerPool::connection_limit_warnings(std::int64_t now_ms) const {
  std::string sentences;
  for (const auto& server : servers_) {
    const std::int64_t last_ms = server->last_refused_ms.load(std::memory_order_relaxed);
    if (last_ms == 0 || now_ms - last_ms > kWarningPeriodMs) continue;
    sentences += (sentences.empty() ? "" : "; ") + connection_limit_message(*server);
  }
  return sentences;
}

TierStats ServerPool::stats() const {
  TierStats sum;
  sum.rejections = get(refused_objects_);
  for (const auto& server : servers_) {
    sum.objects += get(server->objects);
    sum.bytes += get(server->bytes);
    sum.capacity_bytes += get(server->capacity_bytes);
    sum.evictions += get(server->evictions);
    sum.inserts += get(server->writes[static_cast<std::size_t>(WriteResult::kStored)]);
    for (std::size_t i = 0; i < kGetResultCount; ++i) {
      (static_cast<GetResult>(i) == GetResult::kHit ? sum.hits : sum.misses) += get(server->gets[i]);
    }
  }
  return sum;
}

void ServerPool::report_metrics(stats::MetricSink& scrape, std::int64_t now_ms) const {
  using stats::SourcedMetric;
  for (const auto& server : servers_) {
    const std::string_view name = server->name;
    report_results<GetResult>(scrape, SourcedMetric::kMemcachedGets, name, server->gets);
    report_results<WriteResult>(scrape, SourcedMetric::kMemcachedWrites, name, server->writes);
    report_results<RemovalResult>(scrape, SourcedMetric::kMemcachedRemovals, name, server->removals);
    for (std::size_t i = 1; i < kRejectReasonCount; ++i) {
      scrape.report_value(SourcedMetric::kMemcachedRejected, static_cast<double>(get(server->rejects[i])),
                          {name, name_of(static_cast<RejectReason>(i))});
    }
    scrape.report_value(SourcedMetric::kMemcachedLateAnswers, static_cast<double>(get(server->late_answers)),
                        {name});
    scrape.report_value(SourcedMetric::kMemcachedConnects, static_cast<double>(get(server->connects)),
                        {name});
    scrape.report_value(SourcedMetric::kMemcachedTurnedAway,
                        static_cast<double>(get(server->refused_connections)), {name});
    scrape.report_value(SourcedMetric::kMemcachedWaiting, static_cast<double>(get(server->waiting)), {name});
    scrape.report_value(SourcedMetric::kMemcachedWaitingBytes,
                        static_cast<double>(get(server->waiting_bytes)), {name});
    report_breaker(scrape, *server, now_ms);
  }
}

}  // namespace meridian::memcached
