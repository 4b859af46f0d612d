#include "edge/body/ssd_chunk_reader.h"

#include <utility>

namespace meridian::edge {

BodyReadResult SsdChunkReader::read(const SsdChunkedObject& body, const BodyReadRequest& wanted) {
  if (wanted.is_status_only()) return BodyReadResult::pending();
  if (!has_chunk_at(body, wanted.offset)) start_chunk_read(body, wanted.offset / body.chunk_bytes);
  if (state_ != State::kDone) return BodyReadResult::pending();
  if (chunk_.data == nullptr) {
    clear();
    return BodyReadResult::failed();
  }
  const std::uint64_t chunk_offset = index_ * body.chunk_bytes;
  BodyReadResult read = BodyReadResult::from_block(chunk_, chunk_offset, wanted);
  // Copy small pieces, so that they do not pin an SSD read buffer that other reads are waiting for.
  if (read.bytes.size <= chunk_.size / 4) read.bytes = SharedBytes::copy_of(read.bytes.view());
  const bool is_final = wanted.is_last_range && read.end_offset() == wanted.end;
  if (is_final || read.end_offset() == chunk_offset + chunk_.size) clear();
  return read;
}

void SsdChunkReader::start_chunk_read(const SsdChunkedObject& body, std::uint64_t index) {
  clear();
  index_ = index;
  state_ = State::kStarting;
  // The callback runs synchronously if the chunk is still in the write buffer.
  SsdReadHandle read = store_.read_body_chunk(body, index, [this](SharedBytes chunk) {
    chunk_ = std::move(chunk);
    if (std::exchange(state_, State::kDone) == State::kReading) listener_.on_body_ready();
  });
  if (state_ == State::kDone) return;
  state_ = State::kReading;
  read_ = std::move(read);
}

void SsdChunkReader::cancel() {
  state_ = State::kIdle;
  read_ = {};
  chunk_ = {};
}

}  // namespace meridian::edge
