#include "edge/body/buffered_body_source.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {

void BufferedBodySource::open_empty(std::uint64_t fill_bytes) {
  reset();
  fill_bytes_ = fill_bytes;
}

void BufferedBodySource::open_recording(BodySource& rest, std::uint64_t fill_bytes) {
  open_empty(fill_bytes);
  rest_ = &rest;
  is_recording_ = true;
  is_complete_ = false;
}

void BufferedBodySource::append(SharedBytes piece) {
  if (piece.size == 0) return;
  size_ += piece.size;
  pieces_.push_back(std::move(piece));
}

void BufferedBodySource::reset() {
  while (stalled_count_ > 0) {
    const SharedBytes& piece = pieces_[--stalled_count_];
    if (--stalled_->holders[{piece.data, piece.size}] > 0) continue;
    stalled_->holders.erase({piece.data, piece.size});
    stalled_->bytes -= piece.size;
  }
  pieces_.clear();
  size_ = piece_offset_ = 0;
  piece_ = 0;
  rest_ = nullptr;
  is_recording_ = is_over_budget_ = false;
  is_complete_ = true;
}

BodyReadResult BufferedBodySource::read(const BodyReadRequest& wanted) {
  if (wanted.offset >= size_) return is_complete_ ? BodyReadResult::end(size_) : read_rest(wanted);
  if (wanted.is_status_only()) return BodyReadResult::pending();
  if (wanted.offset < piece_offset_) {
    piece_ = 0;
    piece_offset_ = 0;
  }
  while (piece_offset_ + pieces_[piece_].size <= wanted.offset) piece_offset_ += pieces_[piece_++].size;
  BodyReadResult result = BodyReadResult::from_block(pieces_[piece_], piece_offset_, wanted);
  result.is_last = is_complete_ && result.end_offset() == size_;
  return result;
}

BodyReadResult BufferedBodySource::read_rest(const BodyReadRequest& wanted) {
  BodyReadResult result = rest_->read(wanted);
  if (!is_recording_ || result.offset != size_) return result;
  if (result.has_data()) append(result.bytes);
  is_complete_ = result.is_last || result.status == BodyReadResult::Status::kEnd;
  return result;
}

ClientQueueLimits BufferedBodySource::client_queue_limits() const {
  return is_complete_ ? ClientQueueLimits{ClientQueueLimits::kSharedBytes} : rest_->client_queue_limits();
}

// The pieces cannot be read again, so they stay in memory unless other stalled clients hold too much.
StallReleaseAction BufferedBodySource::release_for_stalled_client(const ClientStall& stall) {
  if (stalled_ != nullptr && stall.is_long_stall() && size_ > ClientQueueLimits::kCopyBytes) {
    const std::uint64_t before = stalled_->bytes;
    while (stalled_count_ < pieces_.size()) {
      const SharedBytes& piece = pieces_[stalled_count_++];
      if (stalled_->holders[{piece.data, piece.size}]++ == 0) stalled_->bytes += piece.size;
    }
    is_over_budget_ =
        stalled_->bytes > before + ClientQueueLimits::kCopyBytes &&
        before > std::max(context_.worker_share(fill_bytes_), context_.memory_limits().stalled_page_bytes);
  }
  if (is_over_budget_) return StallReleaseAction::kFail;
  return is_complete_ || stall.resume_offset < size_ ? StallReleaseAction::kKeep
                                                     : rest_->release_for_stalled_client(stall);
}

std::string BufferedBodySource::error() const {
  if (is_over_budget_) return "the client stopped reading, and there was no memory to hold its response";
  return rest_ != nullptr ? rest_->error() : std::string();
}

}  // namespace meridian::edge
