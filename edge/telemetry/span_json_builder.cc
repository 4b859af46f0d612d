#include "edge/telemetry/span_json_builder.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {
namespace {

constexpr std::uint64_t kStatusError = 2;
constexpr std::size_t kUsualBytes = 1536;

}  // namespace

SpanJsonBuilder::SpanJsonBuilder(const SpanHeader& frame, Kind kind, std::string_view name) {
  json_.reserve(kUsualBytes);
  writer_.begin_object();
  writer_.key("traceId").string(frame.trace_id);
  writer_.key("spanId").string(frame.span_id);
  if (!frame.parent_id.empty()) writer_.key("parentSpanId").string(frame.parent_id);
  if (!frame.state.empty()) writer_.key("traceState").string(frame.state);
  writer_.key("name").string(name);
  writer_.key("kind").number(static_cast<std::uint64_t>(kind));
  writer_.key("startTimeUnixNano").string(std::to_string(frame.began_ns));
  writer_.key("endTimeUnixNano").string(std::to_string(std::max(frame.ended_ns, frame.began_ns)));
  writer_.key("attributes").begin_array();
}

SpanJsonBuilder& SpanJsonBuilder::begin_attribute(std::string_view key) {
  writer_.begin_object().key("key").string(key).key("value").begin_object();
  return *this;
}

SpanJsonBuilder& SpanJsonBuilder::add_string(std::string_view key, std::string_view value) {
  if (value.empty()) return *this;
  begin_attribute(key);
  writer_.key("stringValue").string(value).end_object().end_object();
  return *this;
}

SpanJsonBuilder& SpanJsonBuilder::add_int(std::string_view key, std::int64_t value) {
  begin_attribute(key);
  writer_.key("intValue").string(std::to_string(value)).end_object().end_object();
  return *this;
}

SpanJsonBuilder& SpanJsonBuilder::set_error(std::string_view why) {
  has_failed_ = true;
  error_ = why;
  return *this;
}

std::string SpanJsonBuilder::finish_json() {
  writer_.end_array();
  if (has_failed_) {
    writer_.key("status").begin_object().key("code").number(kStatusError);
    if (!error_.empty()) writer_.key("message").string(error_);
    writer_.end_object();
  }
  writer_.end_object();
  return std::move(json_);
}

}  // namespace meridian::edge
