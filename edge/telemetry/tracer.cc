#include "edge/telemetry/tracer.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

namespace meridian::edge {

Tracer::Tracer(TraceExporter& tracing, EventLoop& loop)
    : tracing_(tracing),
      loop_(loop),
      ids_(loop.random()),
      slow_ms_(tracing.config().slow_ms),
      requests_until_sample_(draw_sample_interval()) {}

// Draws the number of requests until the next sampled request from a geometric distribution.
std::int64_t Tracer::draw_sample_interval() {
  constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();
  const double ratio = tracing_.config().ratio;
  if (ratio >= 1) return 1;
  if (ratio <= 0) return kNever;
  // Uniform random number in (0, 1].
  const double draw = (static_cast<double>(ids_.next_u64() >> 11U) + 1) * 0x1p-53;
  const double gap = std::log(draw) / std::log1p(-ratio);
  return gap < 1e15 ? 1 + static_cast<std::int64_t>(gap) : kNever;
}

// Returns the offset from the monotonic clock to Unix time. The wall clock is rounded down to milliseconds,
// so each measurement is up to 1 ms too low. The largest one is therefore the most accurate.
std::int64_t Tracer::unix_clock_offset_us() {
  const std::int64_t seen_us = loop_.clock().wall_ms() * 1000 - loop_.clock().mono_ns() / 1000;
  unix_clock_offset_us_ = std::clamp(unix_clock_offset_us_, seen_us, seen_us + 1000);
  return unix_clock_offset_us_;
}

std::shared_ptr<Trace> Tracer::begin_trace(const http::Exchange& exchange, bool is_trusted,
                                           bool is_sampled_locally) {
  const http::RequestHead& request = exchange.request();
  Trace::StartContext origin;
  if (is_trusted) origin.parent = http::parse_traceparent(request.fields);
  if (origin.parent) origin.state = http::validated_tracestate(request.fields);
  origin.is_sampled = origin.parent ? origin.parent->is_sampled : is_sampled_locally;
  origin.began_us = exchange.started_us();
  origin.unix_epoch_us = unix_clock_offset_us();
  return std::make_shared<Trace>(tracing_, ids_, request, std::move(origin));
}

void Tracer::export_trace(Trace& trace, const RequestRecord& record) {
  TraceReason reason = trace.has_parent() ? TraceReason::kParent : TraceReason::kRatio;
  if (!trace.is_sampled())
    reason = is_slow(record.exchange, record.outcome) ? TraceReason::kSlow : TraceReason::kError;
  // Read the real clock for the span's end time. The event loop's cached time does not advance within an
  // iteration, and most cache hits finish within one iteration.
  trace.export_spans(record, loop_.clock().mono_ns() / 1000, reason);
}

}  // namespace meridian::edge
