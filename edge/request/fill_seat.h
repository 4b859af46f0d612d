#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "edge/fill/fill.h"
#include "edge/fill/fill_board.h"
#include "edge/fill/loop_context.h"

namespace meridian::edge {

// A reader's place at a fill, from join() to leave(). The reader leads the fill that it has begun itself, and
// follows the one of another request.
class FillSeat {
 public:
  FillSeat(LoopContext& context, FillReader& reader) : context_(context), reader_(reader) {}
  FillSeat(const FillSeat&) = delete;
  FillSeat& operator=(const FillSeat&) = delete;

  // False: the fill cannot serve a new reader any more. `from`: where the reader begins.
  [[nodiscard]] bool lead(std::shared_ptr<Fill> fill, std::uint64_t from = 0) {
    return join(std::move(fill), from, true);
  }
  [[nodiscard]] bool follow(std::shared_ptr<Fill> fill, std::uint64_t from = 0) {
    return join(std::move(fill), from, false);
  }
  void leave() {
    if (fill_) leave_fill();
  }

  bool is_taken() const { return fill_ != nullptr; }
  bool leads() const { return leads_; }
  // Valid while the seat is taken:
  Fill& fill() const { return *fill_; }
  Fill::View view() const { return fill_->view(); }
  std::uint64_t offset() const { return cursor_.offset; }
  // The digest of all bytes before offset(), when the fill has gone on without this reader; see Fill::Cursor.
  const std::optional<std::uint64_t>& digest() const { return cursor_.digest; }
  // See Fill::read(), whose producer is woken where it waits for room.
  std::size_t read(Slice* to, std::size_t max, Fill::View& view) {
    const std::size_t count = fill_->read(cursor_, to, max, view);
    if (view.producer_waits) FillBoard::wake_producer(fill_, context_.board());
    return count;
  }
  void skip(std::uint64_t bytes) { fill_->advance(cursor_, bytes); }
  void go_back(std::uint64_t bytes) { fill_->go_back(cursor_, bytes); }
  // See Fill::leave_still().
  bool leave_still(bool for_long) { return fill_->leave_still(cursor_, for_long); }

 private:
  bool join(std::shared_ptr<Fill> fill, std::uint64_t from, bool leads);
  void leave_fill();

  LoopContext& context_;
  FillReader& reader_;
  std::shared_ptr<Fill> fill_;
  Fill::Cursor cursor_;
  bool leads_ = false;
};

}  // namespace meridian::edge
