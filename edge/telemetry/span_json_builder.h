#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/wire/json.h"

namespace meridian::edge {

// Serializes one trace span as OTLP JSON (opentelemetry-proto, trace.proto): ids in hex, 64-bit numbers as
// strings.
class SpanJsonBuilder {
 public:
  enum class Kind : std::uint8_t { kServer = 2, kClient = 3 };
  struct SpanHeader {
    std::string_view trace_id;
    std::string_view span_id;
    std::string_view parent_id;  // empty for a root span
    std::string_view state;      // value of the W3C tracestate header
    std::int64_t began_ns = 0;   // start time in nanoseconds since the Unix epoch
    std::int64_t ended_ns = 0;
  };
  SpanJsonBuilder(const SpanHeader& frame, Kind kind, std::string_view name);

  // Adds a string attribute; an empty value is omitted.
  SpanJsonBuilder& add_string(std::string_view key, std::string_view value);
  SpanJsonBuilder& add_int(std::string_view key, std::int64_t value);
  // Marks the span as failed. `why` may be empty.
  SpanJsonBuilder& set_error(std::string_view why);
  std::string finish_json();

 private:
  SpanJsonBuilder& begin_attribute(std::string_view key);

  std::string json_;
  wire::JsonWriter writer_{json_};
  std::string error_;
  bool has_failed_ = false;
};

}  // namespace meridian::edge
