#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <thread>

#include "config/edge_config.h"
#include "edge/telemetry/hidden_query.h"
#include "edge/telemetry/record_writer.h"
#include "edge/telemetry/span_queue.h"
#include "edge/telemetry/span_sender.h"
#include "lib/base/result.h"
#include "lib/net/event_loop.h"

namespace meridian::edge {

// The tracing state that the workers share, and the thread that sends spans to the collector. Created and
// destroyed on the main thread, before and after the workers; otherwise any thread.
class Tracing {
 public:
  using Say = std::function<void(const std::string&)>;  // any thread
  // `config` has `tracing`. `records` outlives it.
  [[nodiscard]] static Result<std::unique_ptr<Tracing>> start(const config::EdgeConfig& config,
                                                              const RecordWriter& records,
                                                              std::string_view version, Say say);
  // Sends what is left, within a second.
  ~Tracing();
  Tracing(const Tracing&) = delete;
  Tracing& operator=(const Tracing&) = delete;

  const config::TracingConfig& config() const { return config_; }
  const RecordWriter& records() const { return records_; }
  const HiddenQuery& hidden() const { return hidden_; }
  SpanQueue& spans() { return spans_; }
  // Whether one more request may be traced that `ratio` has not chosen.
  bool take_from_budget(std::int64_t now_ms);

 private:
  Tracing(const config::EdgeConfig& config, const RecordWriter& records);

  const config::TracingConfig config_;
  const RecordWriter& records_;
  const HiddenQuery hidden_;
  SpanQueue spans_;
  std::atomic<std::uint64_t> used_{0};  // the second, and how many in it
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<Resolver> resolver_;
  std::unique_ptr<SpanSender> sender_;
  std::thread thread_;
};

}  // namespace meridian::edge
