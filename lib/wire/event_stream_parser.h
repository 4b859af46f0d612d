#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/event.h"

namespace meridian::wire {

// An incremental parser for the control plane's event stream. Buffers an incomplete line, up to the maximum
// line length. Does no I/O.
class EventStreamParser {
 public:
  explicit EventStreamParser(std::size_t max_bytes = kMaxEventBytes) : max_line_bytes_(max_bytes) {}

  // Consumes `bytes` and appends the completed events to `events`. The parser must not be used after an
  // error.
  [[nodiscard]] Result<void> feed(std::string_view bytes, std::vector<ControlStreamEvent>& events);
  // Returns true if no partial line is buffered.
  bool is_at_line_boundary() const { return rest_.empty(); }

 private:
  [[nodiscard]] Result<void> parse_line(std::string_view line, std::vector<ControlStreamEvent>& events);

  const std::size_t max_line_bytes_;
  std::string rest_;
};

}  // namespace meridian::wire
