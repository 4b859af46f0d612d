#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/base/error.h"
#include "lib/http/trace_context.h"
#include "origin/upstream/upstream.h"

namespace meridian::upstream {

// How one attempt of a fetch has gone.
struct AttemptRecord {
  std::string_view target;    // the target's url
  std::string_view tier;      // see Request
  unsigned repeats = 0;       // attempts of the same fetch before it
  std::int64_t began_us = 0;  // by the time of the loop
  std::int64_t ended_us = 0;
  PhaseDurations phases = {};
  int status = 0;                       // 0: no answer came
  std::optional<ErrorCode> error = {};  // nothing: it went well, or was given up
};

// Follows the attempts of fetches, for the trace of the request behind them. On the loop of the fetches,
// which own it together.
class AttemptTracer {
 public:
  // An attempt begins. The result is sent to its target.
  virtual http::TraceParent begin_attempt() = 0;
  // The attempt that got this parent is over.
  virtual void end_attempt(const http::TraceParent& parent, const AttemptRecord& attempt) = 0;
  // The value of tracestate for all of them; may be empty.
  virtual std::string_view tracestate() const = 0;

 protected:
  ~AttemptTracer() = default;
};

}  // namespace meridian::upstream
