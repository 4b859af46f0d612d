#include "edge/fill/fill.h"

#include <algorithm>
#include <utility>

#include "edge/fill/fill_board.h"
#include "lib/base/check.h"

namespace meridian::edge {

Fill::View Fill::view() const {
  const Lock lock(*this);
  return view_;
}

void Fill::publish_head(bool shareable, bool retain) {
  {
    const Lock lock(*this);
    CHECK(view_.verdict == Verdict::kPending);
    retain_ = retain;
    view_.verdict = shareable ? Verdict::kStream : Verdict::kAlone;
  }
  notify();
}

void Fill::publish_object(Ref<const Object> object, int fwd_status, bool shareable) {
  {
    const Lock lock(*this);
    CHECK(view_.verdict == Verdict::kPending);
    object_ = std::move(object);
    fwd_status_ = fwd_status;
    view_ = {shareable ? Verdict::kObject : Verdict::kAlone, Body::kWhole};
  }
  notify();
}

void Fill::publish_error(Error error) {
  {
    const Lock lock(*this);
    if (view_.body != Body::kFlowing) return;
    error_ = std::move(error);
    if (view_.verdict == Verdict::kPending) view_.verdict = Verdict::kFailed;
    view_.body = Body::kBroken;
  }
  notify();
}

void Fill::abandon() {
  {
    const Lock lock(*this);
    if (view_.body != Body::kFlowing) return;
    if (view_.verdict == Verdict::kPending) view_.verdict = Verdict::kAlone;
    view_.body = Body::kBroken;
  }
  notify();
}

void Fill::append(Slice piece) {
  if (piece.size == 0) return;
  {
    const Lock lock(*this);
    const std::uint64_t offset = end_offset_;
    end_offset_ += piece.size;
    pieces_.push_back({offset, std::move(piece)});
  }
  notify();
}

void Fill::finish(std::string trailer_block) {
  {
    const Lock lock(*this);
    CHECK(view_.body == Body::kFlowing && view_.verdict != Verdict::kPending);
    head_.trailer_block = std::move(trailer_block);
    view_.body = Body::kWhole;
  }
  notify();
}

bool Fill::should_pause() {
  const Lock lock(*this);
  if (retain_) return false;
  drop_read_locked();
  leave_slow_locked();
  producer_waits_ = !backing_ && (lead_locked() > window() || burden_locked() != nullptr);
  return producer_waits_;
}

std::size_t Fill::reader_count() const {
  const Lock lock(*this);
  return alone_ ? std::size_t{sole_cursor_ != nullptr} : cursors_.size();
}

std::size_t Fill::readers_so_far() const {
  const Lock lock(*this);
  return joined_;
}

std::uint64_t Fill::produced_bytes() const {
  const Lock lock(*this);
  return end_offset_;
}

void Fill::stop_retaining(std::unique_ptr<LagRoom> room, bool has_validator) {
  const Lock lock(*this);
  retain_ = false;
  has_validator_ = has_validator;
  if (!alone_) {
    lag_ = std::move(room);
    if (first_offset_ == 0) dropped_ = std::make_unique<RunningHash>();
  }
  drop_read_locked();
}

void Fill::set_backing(Ref<const RefCounted> body, std::uint64_t readable) {
  Ref<const RefCounted> old;
  const Lock lock(*this);
  retain_ = false;
  old = std::exchange(backing_, std::move(body));
  readable_ = readable;
  drop_read_locked();
}

Ref<const RefCounted> Fill::backing() const {
  const Lock lock(*this);
  return backing_;
}

void Fill::advance(Cursor& cursor, std::uint64_t bytes) {
  const Lock lock(*this);
  cursor.offset += bytes;
}

void Fill::go_back(Cursor& cursor, std::uint64_t bytes) {
  const Lock lock(*this);
  cursor.offset -= bytes;
}

bool Fill::leave_still(Cursor& cursor, bool for_long) {
  const Lock lock(*this);
  if (alone_ || retain_ || backing_ || cursor.is_left) return cursor.is_left;
  constexpr std::uint64_t kMostHeld = 4 * kSoleWindow;
  const bool is_burden = burden_locked() == &cursor && (for_long || !lag_ || lag_->may_leave(left_, joined_));
  const bool is_costly = for_long && end_offset_ > cursor.offset + kMostHeld;
  if (!(is_burden || is_costly) || !can_go_on_locked(cursor)) return false;
  leave_locked(cursor);
  return true;
}

bool Fill::has_from(std::uint64_t offset) const {
  const Lock lock(*this);
  return offset >= first_offset_ || backing_;
}

bool Fill::is_kept_whole() const {
  const Lock lock(*this);
  return retain_ && first_offset_ == 0 && view_.body == Body::kWhole;
}

bool Fill::is_kept() const {
  const Lock lock(*this);
  return retain_;
}

void Fill::set_kept_object(Ref<const Object> object) {
  const Lock lock(*this);
  kept_object_ = std::move(object);
}

Ref<const Object> Fill::kept_object() const {
  const Lock lock(*this);
  return kept_object_;
}

std::vector<Slice> Fill::take_body() {
  const Lock lock(*this);
  CHECK(retain_ && first_offset_ == 0);
  std::vector<Slice> body;
  body.reserve(pieces_.size());
  for (const Piece& piece : pieces_) body.push_back(piece.slice);
  return body;
}

Ref<const Object> Fill::object() const {
  const Lock lock(*this);
  return object_;
}

Error Fill::error() const {
  const Lock lock(*this);
  return error_;
}

std::size_t Fill::read(Cursor& cursor, Slice* to, std::size_t max, View& view) {
  const Lock lock(*this);
  // No producer asks any more whether there is room for all that slow readers need.
  if (lag_ && view_.body == Body::kWhole) leave_slow_locked();
  if (cursor.is_left || cursor.offset < first_offset_) {
    view = view_;
    view.fell_behind = backing_ && !cursor.is_left;
    view.is_left = cursor.is_left || (!backing_ && view_.body != Body::kBroken);
    view.body = view.fell_behind ? Body::kFlowing : Body::kBroken;
    return 0;
  }
  std::size_t count = 0;
  const auto first = pieces_.begin() + static_cast<std::ptrdiff_t>(first_piece_);
  auto at = std::partition_point(first, pieces_.end(), [&](const Piece& piece) {
    return piece.offset + piece.slice.size <= cursor.offset;
  });
  for (; at != pieces_.end() && count < max; ++at) {
    const std::size_t skip = static_cast<std::size_t>(cursor.offset - at->offset);
    to[count++] = skip == 0 ? at->slice : at->slice.sub(skip, at->slice.size - skip);
    cursor.offset = at->offset + at->slice.size;
  }
  if (!retain_) drop_read_locked();
  view = view_;
  // More is there than `max` took: for this reader the body still flows.
  if (cursor.offset < end_offset_) view.body = Body::kFlowing;
  // It may have paused before this reader was so far in front of slow ones that they are to be left.
  if (producer_waits_) leave_slow_locked();
  if (producer_waits_ && lead_locked() <= window() / 2 && burden_locked() == nullptr) {
    producer_waits_ = false;
    view.producer_waits = true;
  }
  return count;
}

void Fill::drop_read_locked() {
  if (pieces_.empty()) return;
  std::uint64_t slowest = end_offset_;
  if (sole_cursor_ != nullptr) slowest = std::min(slowest, sole_cursor_->offset);
  for (const Cursor* cursor : cursors_) slowest = std::min(slowest, cursor->offset);
  if (backing_) {
    // What cannot be read there yet stays, also when all have it: others may still come.
    const std::uint64_t window_begin = end_offset_ - std::min(end_offset_, kWindow);
    slowest = std::min(std::max(slowest, window_begin), readable_);
  }
  for (; first_piece_ < pieces_.size(); ++first_piece_) {
    Piece& piece = pieces_[first_piece_];
    if (piece.offset + piece.slice.size > slowest) break;
    if (dropped_) dropped_->add(piece.slice.view());
    first_offset_ = piece.offset + piece.slice.size;
    piece.slice = {};
  }
  if (lag_) lag_->hold(end_offset_ - first_offset_);
  // The rest moves up when it is the smaller part, so that each piece moves but once or twice in its life.
  if (2 * first_piece_ < pieces_.size()) return;
  pieces_.erase(pieces_.begin(), pieces_.begin() + static_cast<std::ptrdiff_t>(first_piece_));
  first_piece_ = 0;
}

// How far the producer is in front of the fastest reader. One that has joined further on waits for it.
std::uint64_t Fill::lead_locked() const {
  if (sole_cursor_ != nullptr) return end_offset_ - std::min(end_offset_, sole_cursor_->offset);
  if (cursors_.empty()) return 0;
  std::uint64_t fastest = 0;
  for (const Cursor* cursor : cursors_) fastest = std::max(fastest, cursor->offset);
  return end_offset_ - std::min(end_offset_, fastest);
}

// The slowest reader, where there is no room to hold what it needs.
Fill::Cursor* Fill::burden_locked() const {
  if (retain_ || backing_ || cursors_.empty() || (lag_ && !lag_->is_used_up())) return nullptr;
  const auto [slowest, fastest] =
      std::minmax_element(cursors_.begin(), cursors_.end(),
                          [](const Cursor* one, const Cursor* other) { return one->offset < other->offset; });
  // Of a whole body the fastest readers are gone, and those who are here may have a window to go.
  const std::uint64_t last_window =
      view_.body == Body::kWhole ? end_offset_ - std::min(end_offset_, kWindow) : 0;
  const std::uint64_t front = std::max(std::min((*fastest)->offset, end_offset_), last_window);
  return front > (*slowest)->offset + kWindow ? *slowest : nullptr;
}

// By the head, or by all that it has got.
bool Fill::can_go_on_locked(const Cursor& slow) const {
  return has_validator_ || (head_.status != 206 && dropped_ && slow.offset == first_offset_);
}

bool Fill::may_leave_locked(const Cursor& slow) const {
  // Without a room the rest is but a slice; and nobody can wait for what is gone already.
  if (!lag_ || slow.offset < first_offset_) return true;
  return can_go_on_locked(slow) && !lag_->is_for_slow();
}

// Nobody waits for a slow reader that can ask for what it needs, unless too many would have to.
void Fill::leave_slow_locked() {
  for (Cursor* slow = burden_locked(); slow != nullptr && may_leave_locked(*slow); slow = burden_locked())
    leave_locked(*slow);
}

void Fill::leave_locked(Cursor& slow) {
  slow.is_left = true;
  if (dropped_ && slow.offset == first_offset_) slow.digest = dropped_->value();
  ++left_;
  std::erase(cursors_, &slow);
  drop_read_locked();
}

void Fill::attach(FillBoard& board, std::atomic<bool>& posted) {
  const Lock lock(*this);
  places_.push_back({&board, &posted});
}

void Fill::detach(FillBoard& board) {
  const Lock lock(*this);
  std::erase_if(places_, [&](const Place& place) { return place.board == &board; });
}

bool Fill::add_cursor(Cursor* cursor) {
  const Lock lock(*this);
  if (cursor->offset < first_offset_ && !backing_) return false;
  ++joined_;
  if (alone_)
    sole_cursor_ = cursor;
  else
    cursors_.push_back(cursor);
  return true;
}

void Fill::remove_cursor(const Cursor* cursor) {
  const Lock lock(*this);
  if (alone_)
    sole_cursor_ = nullptr;
  else
    std::erase(cursors_, cursor);
  if (!retain_) drop_read_locked();
}

void Fill::notify() {
  if (alone_) return owner_.dispatch(*this);
  bool here = false;
  const std::shared_ptr<Fill> self = shared_from_this();
  {
    const Lock lock(*this);
    for (const Place& place : places_) {
      if (place.board == &owner_)
        here = true;
      else
        place.board->wake(self, *place.posted);
    }
  }
  if (here) owner_.dispatch(*self);
}

}  // namespace meridian::edge
