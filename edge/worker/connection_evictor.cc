#include "edge/worker/connection_evictor.h"

#include <sys/ioctl.h>

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>
#include <vector>

#include "edge/limits/load_shed_policy.h"

namespace meridian::edge {
namespace {

bool has_unread_input(http::ServerConnection& connection) {
  const Stream* const stream = connection.tcp_stream();
  int bytes = 0;
  return stream != nullptr && ::ioctl(stream->fd(), FIONREAD, &bytes) == 0 && bytes > 0;
}

}  // namespace

bool ConnectionEvictor::shares_connections() const {
  const SiteTable& sites = *context_.current_site_view()->table;
  return sites.size() > 1 && sites.config().overload.enabled;
}

void ConnectionEvictor::evict_connection(http::ServerConnection& connection) {
  // Without a reset the kernel would keep the unsent data.
  Stream* const stream = connection.tcp_stream();
  if (stream != nullptr && (!connection.is_idle() || stream->unacked_bytes() > 0)) stream->reset_on_close();
  destroy_(connection);
}

// Closes a batch of the connections of the site that holds the most, and returns their number. Idle ones go
// first, and then the newest, so a flood displaces itself and long transfers can finish. Connections without
// a request count as one more site, whose oldest go first.
std::size_t ConnectionEvictor::evict_from_largest_site(stats::OverloadCause cause) {
  constexpr std::size_t kAlwaysKept = 4, kNegligibleDivisor = 16, kBatchDivisor = 32, kScannedPerMs = 512;
  if (!shares_connections() || context_.loop().now_ms() < next_site_scan_ms_) return 0;
  struct Candidate {
    std::int64_t unused_since;  // comparable only within a site
    std::int64_t opened_us;
    http::ServerConnection* connection;
    Tunnel* tunnel;
  };
  std::map<std::uint32_t, std::vector<Candidate>> by_site;
  for (const auto& [connection, owned] : connections_) {
    const std::int64_t opened_us = owned.tracker ? owned.tracker->opened_us() : 0;
    const bool has_no_request = owned.site_id() == ConnectionSiteTracker::kNoRequestYet;
    by_site[owned.site_id()].push_back(
        {has_no_request ? opened_us : connection->idle_since_ms().value_or(INT64_MAX), opened_us, connection,
         nullptr});
  }
  for (const auto& [tunnel, entry] : tunnels_.entries()) {
    if (entry.has_socket) by_site[entry.site_id].push_back({INT64_MAX, entry.opened_us, nullptr, tunnel});
  }
  const auto largest =
      std::ranges::max_element(by_site, {}, [](const auto& site) { return site.second.size(); });
  const std::size_t negligible =
      open_connections_.load(std::memory_order_relaxed) / workers_ / kNegligibleDivisor;
  if (largest == by_site.end() || largest->first == RequestState::kNoSiteId ||
      largest->second.size() <= std::max(kAlwaysKept, negligible)) {
    next_site_scan_ms_ =
        context_.loop().now_ms() +
        static_cast<std::int64_t>((connections_.size() + tunnels_.entries().size()) / kScannedPerMs);
    return 0;
  }
  std::vector<Candidate>& held = largest->second;
  std::size_t count = 1 + held.size() / kBatchDivisor;
  const auto end = held.begin() + static_cast<std::ptrdiff_t>(count);
  std::partial_sort(held.begin(), end, held.end(), [](const Candidate& a, const Candidate& b) {
    return std::tie(a.unused_since, b.opened_us) < std::tie(b.unused_since, a.opened_us);
  });
  for (auto each = held.begin(); each != end; ++each) {
    if (each->tunnel != nullptr) {
      each->tunnel->abort_now();
    } else if (connections_.contains(each->connection)) {
      // A first request that only waits for this worker may belong to any site.
      if (largest->first == ConnectionSiteTracker::kNoRequestYet && cause != stats::OverloadCause::kMemory &&
          has_unread_input(*each->connection))
        --count;
      else
        evict_connection(*each->connection);
    }
  }
  context_.counters().add_n(stats::kShed, count, stats::Shed::kConnection, cause);
  return count;
}

std::size_t ConnectionEvictor::count_idle_connections() const {
  return static_cast<std::size_t>(std::ranges::count_if(connections_, [](const auto& each) {
    return each.second.site_id() != RequestState::kNoSiteId && each.first->is_idle();
  }));
}

// Closes the connections that have been idle longest, and returns their number. Closes several at once,
// because more clients are likely to arrive.
std::size_t ConnectionEvictor::close_idle_connections() {
  constexpr std::size_t kAtOnce = 32;
  constexpr std::int64_t kPauseMs = 100;
  const std::int64_t now_ms = context_.loop().now_ms();
  if (now_ms < next_idle_scan_ms_) return 0;
  // Skip connections idle for less than the header timeout. A newly accepted connection also counts as idle,
  // and its first request may be in flight.
  const std::int64_t before_ms = now_ms - context_.current_site_view()->limits.header_timeout_ms;
  std::vector<std::pair<std::int64_t, http::ServerConnection*>> idle;
  for (const auto& [connection, owned] : connections_) {
    const std::optional<std::int64_t> since_ms = connection->idle_since_ms();
    if (since_ms && *since_ms <= before_ms && owned.http3_server == nullptr)
      idle.emplace_back(*since_ms, connection);
  }
  if (idle.empty()) next_idle_scan_ms_ = now_ms + kPauseMs;
  const std::size_t count = std::min(kAtOnce, (idle.size() + 7) / 8);
  const auto end = idle.begin() + static_cast<std::ptrdiff_t>(count);
  std::partial_sort(idle.begin(), end, idle.end());
  for (auto each = idle.begin(); each != end; ++each) destroy_(*each->second);
  context_.counters().add_n(stats::kLimits, count, stats::Limit::kReserve);
  return count;
}

// Load shedding only rejects new requests, and running ones can still grow. So the last step closes the
// connections with the largest buffers: very large ones, or any if the kernel's limit is near.
void ConnectionEvictor::evict_largest_buffers(const limits::MemoryPressure& pressure) {
  constexpr std::size_t kLargeBytes = std::size_t{1} << 20U;
  std::vector<std::tuple<std::size_t, std::size_t, std::int64_t, http::ServerConnection*>> large;
  for (const auto& [connection, owned] : connections_) {
    std::size_t bytes = connection->buffered_body_bytes();
    if (pressure.deficit_bytes == 0 && bytes < kLargeBytes) continue;
    if (const Stream* const stream = connection->tcp_stream()) bytes += stream->unacked_bytes();
    // Idle connections and TLS handshakes hold memory too, for which the requests of other sites must not
    // pay.
    if (bytes == 0 && connection->is_idle() && owned.site_id() == RequestState::kNoSiteId) continue;
    const std::int64_t now_ms = context_.loop().now_ms();
    large.emplace_back(0, bytes + kClientBytes, now_ms - connection->idle_since_ms().value_or(now_ms),
                       connection);
  }
  // A connection's rank is the sum of its own bytes and those of its site's smaller connections, so the site
  // that holds the most gives way first.
  std::sort(large.begin(), large.end());
  std::map<std::uint32_t, std::size_t> site_bytes;
  for (auto& [rank, bytes, idle_ms, connection] : large)
    rank = site_bytes[connections_.at(connection).site_id()] += bytes;
  std::sort(large.begin(), large.end(), std::greater<>());
  std::size_t freed_bytes = 0, held_bytes = 0;
  for (const auto& site : site_bytes) held_bytes += site.second;
  for (const auto& [rank, bytes, idle_ms, connection] : large) {
    if (freed_bytes > pressure.deficit_bytes / workers_) break;
    // The memory may belong to another worker, and the last connections of this one to quiet sites.
    if (held_bytes < kNegligibleClients * kClientBytes && shares_connections()) break;
    held_bytes -= bytes;
    // The end of one request can end others that share its fetch.
    if (!connections_.contains(connection)) continue;
    // Queued bodies may be shared with the cache, so closing their connection may free much less.
    freed_bytes += std::min(bytes, kLargeBytes / 4);
    evict_connection(*connection);
    context_.counters().add(stats::kShed, stats::Shed::kConnection, stats::OverloadCause::kMemory);
  }
}

}  // namespace meridian::edge
