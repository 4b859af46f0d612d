#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/event.h"

namespace meridian::wire {

// Extracts events from bytes that arrive in pieces. Incomplete lines are kept, up to the largest length of a
// line. Pure.
class EventStreamParser {
 public:
  explicit EventStreamParser(std::size_t max_bytes = kMaxEventBytes) : max_line_bytes_(max_bytes) {}

  // Appends the events that are now complete. After an error the object must not be used any more.
  [[nodiscard]] Result<void> feed(std::string_view bytes, std::vector<Event>& events);
  // Whether the last line is whole.
  bool is_at_line_boundary() const { return rest_.empty(); }

 private:
  [[nodiscard]] Result<void> parse_line(std::string_view line, std::vector<Event>& events);

  const std::size_t max_line_bytes_;
  std::string rest_;
};

}  // namespace meridian::wire
