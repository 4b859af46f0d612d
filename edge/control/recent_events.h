#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "edge/control/follower.h"
#include "lib/wire/event.h"

namespace meridian::edge {

// The last events that an edge has applied, as lines, for neighbours that cannot reach the control plane. A
// plain value; bounded by bytes.
class RecentEvents {
 public:
  explicit RecentEvents(std::size_t max_bytes) : max_bytes_(max_bytes) {}

  // Adds the event that follows the last one.
  void add(const wire::Event& delta);
  // Drops all events. The next one follows `from`.
  void reset_to(const LogPosition& from);

  // Returns the lines after `from`, up to about `most_bytes`, but at least one if there is one. Returns
  // nothing if `from` is not a position that is kept.
  std::optional<std::string> lines_after(const LogPosition& from, std::size_t max_bytes) const;
  std::size_t size() const { return lines_.size(); }

 private:
  struct Line {
    LogPosition position;
    std::string text;
  };
  const std::size_t max_bytes_;
  std::size_t bytes_ = 0;
  LogPosition before_;  // the position before the first line
  std::deque<Line> lines_;
};

}  // namespace meridian::edge
