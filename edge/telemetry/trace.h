#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "edge/telemetry/request_record.h"
#include "edge/telemetry/tracing.h"
#include "lib/base/quick_random.h"
#include "lib/http/message.h"
#include "lib/http/trace_context.h"
#include "origin/upstream/attempt_watcher.h"

namespace meridian::edge {

// Why a request is traced.
enum class TraceReason : std::uint8_t { kRatio, kParent, kError, kSlow };

// This edge's part of the trace of one request: a span for the request, and one for each attempt to
// get the response elsewhere. Where the trace is sampled, spans are written as they end. Otherwise the
// attempts are kept until the end of the request, which may be worth a trace after all. On one loop; shared
// with the fetches of the request, which may outlive it.
class Trace final : public upstream::AttemptTracer {
 public:
  struct StartContext {
    std::optional<http::TraceParent> parent =
        {};                  // in which the request came; nothing: the trace begins here
    std::string state = {};  // the request's tracestate
    bool is_sampled = false;
    std::int64_t began_us = 0;       // by the time of the loop
    std::int64_t unix_epoch_us = 0;  // offset to add to the time of the loop
  };
  Trace(TraceExporter& tracing, QuickRandom& ids, const http::RequestHead& request, StartContext origin);

  std::string_view id() const { return request_span_.trace_id_view(); }
  bool is_sampled() const { return request_span_.is_sampled; }
  bool has_parent() const { return start_.parent.has_value(); }

  // Shows this in place of the request's own target.
  void set_target(std::string_view target);
  // The request is over. From now on spans are written as they end.
  void export_spans(const RequestRecord& record, std::int64_t ended_us, TraceReason reason);
  // The request is over, and its trace is not wanted.
  void drop();

  // upstream::AttemptWatcher
  http::TraceParent begin_attempt() override;
  void end_attempt(const http::TraceParent& parent, const upstream::AttemptRecord& attempt) override;
  std::string_view tracestate() const override { return start_.state; }

 private:
  enum class ExportState : std::uint8_t { kOpen, kWritten, kDropped };
  struct BufferedAttempt {
    http::TraceParent parent;
    std::string target;
    upstream::AttemptRecord attempt;  // without its target
  };
  void export_attempt_span(const http::TraceParent& parent, const upstream::AttemptRecord& attempt);
  std::int64_t unix_ns(std::int64_t loop_us) const { return (start_.unix_epoch_us + loop_us) * 1000; }

  TraceExporter& tracing_;
  const StartContext start_;
  http::TraceParent request_span_;  // the span of the request
  QuickRandom ids_;
  const std::string method_;
  std::string path_;  // as it may be shown
  ExportState export_state_ = ExportState::kOpen;
  std::vector<BufferedAttempt> buffered_attempts_;
};

}  // namespace meridian::edge
