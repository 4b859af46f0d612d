#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "edge/control/event_log_cursor.h"
#include "lib/wire/event.h"

namespace meridian::edge {

// Size-bounded buffer of the last applied events, serialized as lines, for neighboring edges that cannot
// reach the control plane.
class RecentEventBuffer {
 public:
  explicit RecentEventBuffer(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  // Appends the next event, evicting the oldest events if the buffer is full.
  void add(const wire::ControlStreamEvent& delta);
  // Drops all events. The next event added must follow `from`.
  void reset_to(const LogPosition& from);

  // Returns the lines after `from`, up to about `max_bytes` but at least one if available. Returns nullopt
  // if `from` is not in the buffer.
  std::optional<std::string> serialized_events_after(const LogPosition& from, std::size_t max_bytes) const;
  std::size_t size() const { return lines_.size(); }

 private:
  struct Line {
    LogPosition position;
    std::string text;
  };
  const std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  LogPosition before_;  // log position before the oldest buffered event
  std::deque<Line> lines_;
};

}  // namespace meridian::edge
