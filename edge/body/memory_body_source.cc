#include "edge/body/memory_body_source.h"

namespace meridian::edge {

BodyReadResult MemoryBodySource::read(const BodyReadRequest& wanted) {
  if (wanted.offset >= end()) return BodyReadResult::end(end());
  if (wanted.is_status_only()) return BodyReadResult::pending();
  if (wanted.offset < piece_offset_) {
    piece_ = 0;
    piece_offset_ = base_;
  }
  SharedBytes piece = object_->transient_body_piece(piece_);
  while (piece_offset_ + piece.size <= wanted.offset) {
    piece_offset_ += piece.size;
    piece = object_->transient_body_piece(++piece_);
  }
  BodyReadResult read = BodyReadResult::from_block(std::move(piece), piece_offset_, wanted);
  read.is_last = read.end_offset() == end();
  return read;
}

}  // namespace meridian::edge
