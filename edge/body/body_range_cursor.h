#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "edge/store/slice_plan.h"
#include "lib/base/bytes.h"

namespace meridian::edge {

// The byte ranges of a body that a response contains, and the current position in them: the whole body, one
// range, or the parts of multipart/byteranges with their delimiters (RFC 9110 section 14.6).
class BodyRangeCursor {
 public:
  struct Part {
    std::string prefix;  // multipart delimiter and headers before the part
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
  };
  // Selects a single byte range. By default, the whole body is selected.
  void select_range(std::uint64_t begin, std::uint64_t end) { select_parts({{{}, begin, end}}, {}); }
  void select_parts(std::vector<Part> parts, std::string suffix);
  void reset() {
    if (!is_whole_body()) *this = BodyRangeCursor();
    position_ = {};
  }

  bool is_whole_body() const { return parts_.empty(); }
  bool is_multipart() const { return parts_.size() > 1; }
  bool is_done() const { return position_.is_done; }
  // Returns the remaining range of the current part. Requires that is_done() is false.
  ByteSpan remaining_range() const {
    return {position_.offset, is_whole_body() ? UINT64_MAX : parts_[position_.part].end};
  }
  bool is_last_part() const { return position_.part + 1 >= parts_.size(); }

  // Consumes a piece that starts at remaining_range().begin, and calls `emit` for its selected bytes and for
  // any multipart delimiters.
  template <class Emit>
  [[gnu::always_inline]] void advance(SharedBytes&& piece, Emit&& emit) {
    if (!is_whole_body()) return advance_in_part(std::move(piece), emit);
    position_.offset += piece.size;
    emit(std::move(piece));
  }
  // Marks the body as finished. Needed only when the whole body is selected, because the cursor does not know
  // its length.
  void mark_end_of_body() { position_.is_done = true; }

  // Returns how many emitted bytes the cursor can take back, at most `max_bytes`. The result may be less,
  // because the cursor cannot restart in the middle of a multipart delimiter.
  std::uint64_t rewindable_bytes(std::uint64_t max_bytes) const {
    return find_rewind_position(max_bytes).second;
  }
  std::uint64_t offset_after_rewind(std::uint64_t bytes) const {
    return find_rewind_position(bytes).first.offset;
  }
  // Moves the position back by `bytes`, which must be a result of rewindable_bytes().
  void rewind(std::uint64_t bytes);

 private:
  struct Position {
    std::size_t part = 0;
    std::uint64_t offset = 0;
    bool is_after_prefix = false;
    bool is_done = false;
  };
  template <class Emit>
  void advance_in_part(SharedBytes&& piece, Emit&& emit);
  std::pair<Position, std::uint64_t> find_rewind_position(std::uint64_t max_bytes) const;

  std::vector<Part> parts_;
  std::string suffix_;
  Position position_;
};

template <class Emit>
void BodyRangeCursor::advance_in_part(SharedBytes&& piece, Emit&& emit) {
  const Part& part = parts_[position_.part];
  if (!std::exchange(position_.is_after_prefix, true) && !part.prefix.empty())
    emit(SharedBytes::copy_of(part.prefix));
  if (piece.size > part.end - position_.offset) piece.size = part.end - position_.offset;
  position_.offset += piece.size;
  emit(std::move(piece));
  if (position_.offset < part.end) return;
  if (!is_last_part()) {
    position_ = {position_.part + 1, parts_[position_.part + 1].begin};
    return;
  }
  position_.is_done = true;
  if (!suffix_.empty()) emit(SharedBytes::copy_of(suffix_));
}

}  // namespace meridian::edge
