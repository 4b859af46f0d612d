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
enum class TracedFor : std::uint8_t { kRatio, kParent, kError, kSlow };

// This edge's part of the trace of one request: a span for the request, and one for each attempt to
// get the response elsewhere. Where the trace is sampled, spans are written as they end. Otherwise the
// attempts are kept until the end of the request, which may be worth a trace after all. On one loop; shared
// with the fetches of the request, which may outlive it.
class Trace final : public upstream::AttemptWatcher {
 public:
  struct Origin {
    std::optional<http::TraceParent> parent =
        {};                  // in which the request came; nothing: the trace begins here
    std::string state = {};  // the request's tracestate
    bool is_sampled = false;
    std::int64_t began_us = 0;       // by the time of the loop
    std::int64_t unix_epoch_us = 0;  // offset to add to the time of the loop
  };
  Trace(Tracing& tracing, QuickRandom& ids, const http::RequestHead& request, Origin origin);

  std::string_view id() const { return here_.trace(); }
  bool is_sampled() const { return here_.is_sampled; }
  bool has_parent() const { return origin_.parent.has_value(); }

  // Shows this in place of the request's own target.
  void set_target(std::string_view target);
  // The request is over. From now on spans are written as they end.
  void write(const RequestRecord& record, std::int64_t ended_us, TracedFor reason);
  // The request is over, and its trace is not wanted.
  void drop();

  // upstream::AttemptWatcher
  http::TraceParent begin() override;
  void end(const http::TraceParent& parent, const upstream::Attempt& attempt) override;
  std::string_view state() const override { return origin_.state; }

 private:
  enum class Fate : std::uint8_t { kOpen, kWritten, kDropped };
  struct Kept {
    http::TraceParent parent;
    std::string target;
    upstream::Attempt attempt;  // without its target
  };
  void write_attempt(const http::TraceParent& parent, const upstream::Attempt& attempt);
  std::int64_t unix_ns(std::int64_t loop_us) const { return (origin_.unix_epoch_us + loop_us) * 1000; }

  Tracing& tracing_;
  const Origin origin_;
  http::TraceParent here_;  // the span of the request
  QuickRandom ids_;
  const std::string method_;
  std::string path_;  // as it may be shown
  Fate fate_ = Fate::kOpen;
  std::vector<Kept> kept_;
};

}  // namespace meridian::edge
