#include "edge/body/compressing_body_source.h"

#include <algorithm>

#include "edge/encodings/digest_fields.h"
#include "lib/base/check.h"

namespace meridian::edge {

BodyReadResult CompressingBodySource::read(const BodyReadRequest& wanted) {
  for (;;) {
    if (!read_input(wanted.is_status_only())) return BodyReadResult::failed();
    // All output is produced, possibly by another request that shares the compressor. Still wait until
    // `input_` has ended too, because it supplies the trailers.
    if (has_all_output_)
      return has_all_input_ ? BodyReadResult::end(output_bytes_) : BodyReadResult::pending();
    if (wanted.is_status_only()) return BodyReadResult::pending();
    if (!variant_->has_piece(output_pieces_)) break;
    BodyReadResult piece = next_compressed_piece();
    if (!piece.has_data() || piece.bytes.size > 0) return piece;
  }
  if (has_input_to_encode() && !std::exchange(is_encoding_, true))
    context_.loop().defer_to_end_of_iteration(
        make_weak_callback(&CompressingBodySource::compress_pending_input));
  return BodyReadResult::pending();
}

// Reads from `input_` until about kPieceBytes are waiting to be compressed. Returns false if the input has
// failed.
bool CompressingBodySource::read_input(bool is_poll) {
  while (!has_all_input_) {
    const bool is_full = is_poll || input_bytes_ >= encoded_bytes_ + kPieceBytes;
    BodyReadResult piece = input_.read({input_bytes_, UINT64_MAX, is_full ? 0 : kPieceBytes});
    if (piece.status == BodyReadResult::Status::kPending) break;
    if (piece.status == BodyReadResult::Status::kFailed) return false;
    has_all_input_ = !piece.has_data() || piece.is_last;
    if (has_all_input_ && !input_.trailers().empty()) trailers_ = without_digest_fields(input_.trailers());
    if (!piece.has_data()) {
      if (piece.offset == input_bytes_) break;
      error_ = "the body ends before the bytes that were already sent";
      return false;
    }
    if (piece.offset != input_bytes_ || piece.bytes.size == 0) {
      BUG_COUNT();
      error_ = "internal error: a piece of the body reached the encoder at the wrong offset";
      return false;
    }
    input_bytes_ += piece.bytes.size;
    pending_.push_back(std::move(piece.bytes));
    discard_encoded_input();
  }
  return true;
}

BodyReadResult CompressingBodySource::next_compressed_piece() {
  StreamingCompressor::Piece piece = variant_->read_piece(output_pieces_++);
  if (!piece.coded) {
    error_ = "there was no memory to compress the body";
    return BodyReadResult::failed();
  }
  encoded_bytes_ += piece.plain_bytes;
  discard_encoded_input();
  const std::uint64_t offset = std::exchange(output_bytes_, output_bytes_ + piece.coded->size);
  has_all_output_ = piece.is_last;
  if (has_all_output_)
    context_.counters().add_n(stats::kCompressionSaved,
                              encoded_bytes_ - std::min(encoded_bytes_, output_bytes_));
  return {BodyReadResult::Status::kData, has_all_output_ && has_all_input_, offset, *std::move(piece.coded)};
}

void CompressingBodySource::compress_pending_input() {
  // Check again whether there is work to do. Another request that shares the compressor may have compressed
  // the next piece since this call was scheduled.
  if (has_all_output_ || variant_->has_piece(output_pieces_) || !has_input_to_encode())
    return wake_listener();
  if (!variant_->is_compressing()) {
    const std::uint64_t pending_bytes = input_bytes_ - pending_offset_;
    std::string plain;
    plain.reserve(std::min<std::uint64_t>(pending_bytes, kPieceBytes));
    for (const SharedBytes& part : pending_) plain.append(part.view().substr(0, kPieceBytes - plain.size()));
    variant_->compress_next_piece(std::move(plain), has_all_input_ && pending_bytes <= kPieceBytes);
  }
  variant_->notify_when_piece_ready(make_weak_callback(&CompressingBodySource::wake_listener));
}

void CompressingBodySource::wake_listener() {
  is_encoding_ = false;
  listener_.on_body_ready();
}

std::function<void()> CompressingBodySource::make_weak_callback(void (CompressingBodySource::*function)()) {
  return [this, function, token = cancellation_.token()] {
    if (!token.is_cancelled()) (this->*function)();
  };
}

void CompressingBodySource::discard_encoded_input() {
  auto next = pending_.begin();
  while (pending_offset_ < encoded_bytes_ && next != pending_.end()) {
    const std::size_t bytes = std::min<std::uint64_t>(encoded_bytes_ - pending_offset_, next->size);
    pending_offset_ += bytes;
    *next = next->subrange(bytes, next->size - bytes);
    if (next->size == 0) ++next;
  }
  pending_.erase(pending_.begin(), next);
}

StallReleaseAction CompressingBodySource::release_for_stalled_client(const ClientStall& stall) {
  if (has_all_input_) return StallReleaseAction::kKeep;
  ClientStall of_input = stall;
  of_input.resume_offset = input_bytes_;
  const StallReleaseAction release = input_.release_for_stalled_client(of_input);
  if (release == StallReleaseAction::kKeep || release == StallReleaseAction::kFail) return release;
  for (SharedBytes& piece : pending_) piece = SharedBytes::copy_of(piece.view());
  return StallReleaseAction::kCopy;
}

}  // namespace meridian::edge
