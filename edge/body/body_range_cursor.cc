#include "edge/body/body_range_cursor.h"

#include <algorithm>

#include "lib/base/check.h"

namespace meridian::edge {

void BodyRangeCursor::select_parts(std::vector<Part> parts, std::string suffix) {
  CHECK(!parts.empty());
  parts_ = std::move(parts);
  suffix_ = std::move(suffix);
  position_ = {0, parts_[0].begin};
}

// Finds how far the cursor can move back, by at most `max_bytes` output bytes. Returns that position and the
// distance in bytes.
std::pair<BodyRangeCursor::Position, std::uint64_t> BodyRangeCursor::find_rewind_position(
    std::uint64_t max_bytes) const {
  if (is_whole_body()) {
    const std::uint64_t bytes = std::min(max_bytes, position_.offset);
    return {{0, position_.offset - bytes}, bytes};
  }
  std::pair<Position, std::uint64_t> found{position_, 0};
  std::uint64_t passed = is_done() ? suffix_.size() : 0;
  std::uint64_t end = position_.offset;
  std::size_t index = position_.part;
  while (passed <= max_bytes) {
    const Part& part = parts_[index];
    const std::uint64_t in_part = std::min(end - part.begin, max_bytes - passed);
    if (in_part > 0) found = {{index, end - in_part, true}, passed + in_part};
    const bool has_prefix = index < position_.part || position_.is_after_prefix;
    passed += end - part.begin + (has_prefix ? part.prefix.size() : 0);
    if (has_prefix && passed <= max_bytes) found = {{index, part.begin}, passed};
    if (index == 0) break;
    end = parts_[--index].end;
  }
  return found;
}

void BodyRangeCursor::rewind(std::uint64_t bytes) {
  if (bytes == 0) return;
  const auto [position, distance] = find_rewind_position(bytes);
  CHECK(distance == bytes);
  position_ = position;
}

}  // namespace meridian::edge
