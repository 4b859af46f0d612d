#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "edge/telemetry/span_queue.h"
#include "lib/base/pacer.h"
#include "lib/http/client.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// Sends spans to the collector, one batch after the other, by OTLP over HTTP. A batch that the collector
// cannot take now is sent again, after a pause, and is lost after a minute; a refused batch is lost at once.
// On one loop, which serves no requests.
class SpanSender {
 public:
  // Spans gather for so long before they are sent.
  static constexpr std::int64_t kBatchDelayMs = 500;
  static constexpr std::int64_t kGiveUpMs = 60'000;
  // Time for what is left when the program ends.
  static constexpr std::int64_t kFinishMs = 1000;
  static constexpr std::uint64_t kBatchBytes = 256 * 1024;

  struct Options {
    http::ServerEndpoint server;
    std::string target = {};
    std::string fields = {};  // a block, with Content-Type
    std::string before = {};  // the message's text before and behind the spans
    std::string behind = {};
    std::int64_t timeout_ms = 5000;
    std::function<void(const std::string&)> say = {};
  };
  SpanSender(EventLoop& loop, Resolver& resolver, SpanQueue& queue, Options options);

  // There is something in the queue.
  void schedule_send();
  // Sends what is left; then, or after kFinishMs, calls `done`.
  void finish(std::function<void()> done);

 private:
  void send();
  void on_response(const Result<http::ClientResponse>& answer);
  std::int64_t retry_after_ms(const http::ClientResponse& answer) const;
  void schedule_retry(std::int64_t min_ms, const std::string& why);
  void finish_batch(std::uint64_t lost, const std::string& why);
  void schedule_next_batch();
  void complete_shutdown();

  EventLoop& loop_;
  SpanQueue& queue_;
  const Options options_;
  http::Client client_;
  SpanQueue::Batch batch_;  // without spans: there is none
  std::int64_t give_up_ms_ = 0;
  std::int64_t backoff_ms_ = 0;
  std::unique_ptr<Operation> operation_;
  Timer timer_;
  Timer finish_timer_;
  std::function<void()> finished_;
  LogRateLimiter pacer_;
};

}  // namespace meridian::edge
