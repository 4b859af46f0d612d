#include "edge/body/memory_source.h"

namespace meridian::edge {

BodyRead MemorySource::read(const ReadRequest& wanted) {
  if (wanted.offset >= end()) return BodyRead::end(end());
  if (wanted.is_poll()) return BodyRead::pending();
  if (wanted.offset < piece_offset_) {
    piece_ = 0;
    piece_offset_ = base_;
  }
  SharedBytes piece = object_->piece(piece_);
  while (piece_offset_ + piece.size <= wanted.offset) {
    piece_offset_ += piece.size;
    piece = object_->piece(++piece_);
  }
  BodyRead read = BodyRead::from_block(std::move(piece), piece_offset_, wanted);
  read.is_last = read.end_offset() == end();
  return read;
}

}  // namespace meridian::edge
