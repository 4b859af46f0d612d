#include "edge/control/recent_event_buffer.h"

#include <algorithm>

namespace meridian::edge {

void RecentEventBuffer::add(const wire::ControlStreamEvent& delta) {
  lines_.push_back({{delta.seq, delta.chain}, serialize(delta) + "\n"});
  bytes_ += lines_.back().text.size();
  while (bytes_ > max_bytes_ && !lines_.empty()) {
    before_ = lines_.front().position;
    bytes_ -= lines_.front().text.size();
    lines_.pop_front();
  }
}

void RecentEventBuffer::reset_to(const LogPosition& from) {
  lines_.clear();
  bytes_ = 0;
  before_ = from;
}

std::optional<std::string> RecentEventBuffer::serialized_events_after(const LogPosition& from,
                                                                      std::size_t max_bytes) const {
  auto next = lines_.begin();
  if (!(from == before_)) {
    next = std::lower_bound(lines_.begin(), lines_.end(), from.seq,
                            [](const Line& line, std::uint64_t seq) { return line.position.seq < seq; });
    if (next == lines_.end() || !(next->position == from)) return std::nullopt;
    ++next;
  }
  std::string text;
  for (; next != lines_.end() && (text.empty() || text.size() + next->text.size() <= max_bytes); ++next)
    text += next->text;
  return text;
}

}  // namespace meridian::edge
