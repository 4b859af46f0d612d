#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "lib/http/message.h"

// The fields by which programs agree on the trace that a request belongs to: traceparent and tracestate (W3C
// Trace Context).
namespace meridian::http {

struct TraceParent {
  // Small hex digits, not all of them 0.
  std::array<char, 32> trace_id = {};
  std::array<char, 16> span_id = {};  // of the span that the request was sent in
  bool is_sampled = false;

  std::string_view trace_id_view() const { return {trace_id.data(), trace_id.size()}; }
  std::string_view span_id_view() const { return {span_id.data(), span_id.size()}; }
  bool operator==(const TraceParent&) const = default;
};

inline constexpr std::size_t kTraceParentBytes = 55;
using TraceParentText = std::array<char, kTraceParentBytes>;

// Version 00, and later ones as far as they have its form. Returns nullopt if the value is malformed; the
// receiver then begins a trace of its own.
std::optional<TraceParent> parse_traceparent(std::string_view value);
// The same of a request. Two of these fields are malformed too.
std::optional<TraceParent> parse_traceparent(const FieldList& fields);
TraceParentText write_traceparent(const TraceParent& parent);

// The value of tracestate as it may be passed on. Empty: there is none, or it is malformed or too long, which
// leaves traceparent as it is.
std::string tracestate_of(const FieldList& fields);

}  // namespace meridian::http
