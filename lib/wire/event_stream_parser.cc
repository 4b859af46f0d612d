#include "lib/wire/event_stream_parser.h"

namespace meridian::wire {

Result<void> EventStreamParser::parse_line(std::string_view line, std::vector<ControlStreamEvent>& events) {
  Result<ControlStreamEvent> event = parse_event(line);
  if (!event) return Failure(event.error());
  events.push_back(*std::move(event));
  return {};
}

Result<void> EventStreamParser::feed(std::string_view bytes, std::vector<ControlStreamEvent>& events) {
  for (std::size_t end = bytes.find('\n'); end != std::string_view::npos; end = bytes.find('\n')) {
    std::string_view line = bytes.substr(0, end);
    bytes.remove_prefix(end + 1);
    std::string whole;
    if (!rest_.empty()) {
      rest_.append(line);
      whole.swap(rest_);
      line = whole;
    }
    if (auto taken = parse_line(line, events); !taken) return taken;
  }
  if (rest_.size() + bytes.size() > max_line_bytes_)
    return fail(ErrorCode::kTooLarge, ErrorSource::kOperator, "a line is longer than the largest event");
  rest_.append(bytes);
  return {};
}

}  // namespace meridian::wire
