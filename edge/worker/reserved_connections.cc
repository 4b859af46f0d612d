#include "edge/worker/reserved_connections.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kReservedLifetimeMs = 2000;

}  // namespace

std::uint64_t ReservedConnections::add(http::ServerConnection& connection) {
  entries_.emplace(++last_id_, Entry{&connection, loop_.now_ms()});
  if (!timer_.is_armed()) timer_.arm(kReservedLifetimeMs);
  return last_id_;
}

// Drains connections past their lifetime; otherwise an HTTP/2 client would keep getting 503 after descriptors
// become free. Each connection is drained only once, because every call restarts its grace period.
void ReservedConnections::drain_expired_connections() {
  for (auto next = entries_.upper_bound(last_drained_);
       next != entries_.end() && loop_.now_ms() - next->second.since_ms >= kReservedLifetimeMs;
       next = entries_.upper_bound(last_drained_)) {
    last_drained_ = next->first;
    next->second.connection->drain();
  }
  if (!entries_.empty()) timer_.arm(kReservedLifetimeMs / 2);
}

// Passes the request to the worker with `pressure_` temporarily set to shed load. The request reads
// `pressure_` before its first asynchronous step, so the old value can be restored as soon as the worker
// returns.
void ReservedConnections::on_request(http::Exchange& exchange) {
  exchange.close_after_response();
  const limits::ShedLevel usual = pressure_;
  pressure_.fewer_streams = true;
  pressure_.hits = 1;
  // Exhausted memory stays the cause, because it also limits the fetches of light sites.
  if (usual.cause != limits::ShedReason::kMemory || usual.hits == 0)
    pressure_.cause = limits::ShedReason::kDescriptors;
  worker_.on_request(exchange);
  pressure_ = usual;
}

}  // namespace meridian::edge
