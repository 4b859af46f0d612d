#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "lib/http/multiplexed/stream_exchange.h"
#include "lib/net/loop/destruction_guard.h"

namespace meridian::http {

// Owns the exchanges of one connection, and runs those that have work.
class ExchangeList {
 public:
  template <class Concrete>
  Concrete& add(std::unique_ptr<Concrete> exchange) {
    exchange->index = all_.size();
    return static_cast<Concrete&>(*all_.emplace_back(std::move(exchange)));
  }
  // Returns false if the exchange was scheduled already.
  bool schedule(StreamExchange& exchange) {
    if (std::exchange(exchange.is_scheduled, true)) return false;
    scheduled_.push_back(&exchange);
    return true;
  }
  std::size_t scheduled_count() const { return scheduled_.size(); }

  // Runs the scheduled exchanges. Each one that has finished is passed to `on_end` and destroyed. Returns
  // false if a handler has destroyed the connection.
  template <class OnEnd>
  bool run_scheduled(const DestructionGuard::Scope& connection, const OnEnd& on_end) {
    // A handler may schedule other exchanges, which then run in the same round.
    for (std::size_t i = 0; i < scheduled_.size(); ++i) {
      StreamExchange& exchange = *scheduled_[i];
      while (exchange.run_next_action()) {
        if (!connection.alive()) return false;
      }
      if (!exchange.is_finished()) {
        exchange.is_scheduled = false;
        continue;
      }
      on_end(exchange);
      exchange.notify_closed();
      if (!connection.alive()) return false;
      remove(exchange.index);
    }
    scheduled_.clear();
    return true;
  }

  bool empty() const { return all_.empty(); }
  auto begin() const { return all_.begin(); }
  auto end() const { return all_.end(); }
  bool has_websocket() const {
    return std::any_of(begin(), end(), [](const auto& each) { return each->is_websocket(); });
  }
  bool has_event_stream() const {
    return std::any_of(begin(), end(), [](const auto& each) { return each->response().is_event_stream(); });
  }
  bool has_unsent_data() const {
    return std::any_of(begin(), end(), [](const auto& each) { return each->response().has_unsent_data(); });
  }
  // Counts each stream's state and its queued response bytes. It also counts up to `upload_bytes` of each
  // incomplete request body, because the handler may be buffering them.
  std::size_t buffered_bytes(std::size_t upload_bytes) const {
    constexpr std::size_t kStateBytes = 12288;
    std::size_t bytes = kStateBytes * all_.size();
    for (const auto& each : all_)
      bytes += each->queued_bytes() +
               std::min<std::uint64_t>(each->request_body().incomplete_body_bytes(), upload_bytes);
    return bytes;
  }

 private:
  void remove(std::size_t index) {
    all_[index].swap(all_.back());
    all_[index]->index = index;
    all_.pop_back();
  }

  std::vector<std::unique_ptr<StreamExchange>> all_;
  std::vector<StreamExchange*> scheduled_;
};

}  // namespace meridian::http
