#include "edge/worker/reserved_connections.h"

namespace meridian::edge {
namespace {

constexpr std::int64_t kLaneStayMs = 2000;

}  // namespace

std::uint64_t SideLane::add(http::ServerConnection& connection) {
  entries_.emplace(++last_number_, Entry{&connection, loop_.now_ms()});
  if (!timer_.armed()) timer_.arm(kLaneStayMs);
  return last_number_;
}

// A client of HTTP/2 would else stay here, and be refused, when the worker has room again. Each connection is
// told once, as every call begins its grace anew.
void SideLane::end_old() {
  for (auto next = entries_.upper_bound(last_drained_);
       next != entries_.end() && loop_.now_ms() - next->second.since_ms >= kLaneStayMs;
       next = entries_.upper_bound(last_drained_)) {
    last_drained_ = next->first;
    next->second.connection->drain();
  }
  if (!entries_.empty()) timer_.arm(kLaneStayMs / 2);
}

// A request meets the pressure on hits before it first waits, so within this call.
void SideLane::on_request(http::Exchange& exchange) {
  exchange.close_after();
  const limits::Pressure usual = pressure_;
  pressure_.hits = 1;
  pressure_.cause = limits::Refusal::kDescriptors;
  worker_.on_request(exchange);
  pressure_ = usual;
}

}  // namespace meridian::edge
