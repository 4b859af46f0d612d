#include "edge/body/decompressing_body_source.h"

#include "edge/encodings/digest_fields.h"

namespace meridian::edge {

BodyReadResult DecompressingBodySource::read(const BodyReadRequest& wanted) {
  if (!error_.empty()) return BodyReadResult::failed();
  if (status_ == Status::kInvalid) return fail("the origin's compressed body is corrupt");
  if (status_ == Status::kTooLarge) return fail("the origin's compressed body expands too much");
  if (is_decoding_ || wanted.is_status_only()) return BodyReadResult::pending();
  if (plain_.size > 0) {
    const std::uint64_t offset = std::exchange(output_bytes_, output_bytes_ + plain_.size);
    return {BodyReadResult::Status::kData, false, offset, std::exchange(plain_, {})};
  }
  if (status_ != Status::kOutputFull) {
    if (BodyReadResult input = read_input(); !input.has_data()) return input;
  }
  start_decoding();
  return BodyReadResult::pending();
}

// Fills `coded_` and returns kData, or returns the result for the reader if there is no input.
BodyReadResult DecompressingBodySource::read_input() {
  if (!has_all_input_) {
    BodyReadResult piece = input_.read({input_bytes_, UINT64_MAX, kPieceBytes});
    if (piece.status == BodyReadResult::Status::kPending || piece.status == BodyReadResult::Status::kFailed)
      return piece;
    if (piece.offset != input_bytes_) return fail("the compressed body continues at the wrong offset");
    has_all_input_ = !piece.has_data() || piece.is_last;
    if (has_all_input_) trailers_ = without_digest_fields(input_.trailers());
    if (piece.has_data()) {
      input_bytes_ += piece.bytes.size;
      coded_ = piece.bytes.view();
      return piece;
    }
  }
  return status_ == Status::kComplete ? BodyReadResult::end(output_bytes_)
                                      : fail("the origin's compressed body is truncated");
}

void DecompressingBodySource::start_decoding() {
  is_decoding_ = true;
  pool_.decompress(decoder_, std::exchange(coded_, {}), kPieceBytes,
                   [this, token = cancellation_.token()](EncoderPool::DecodedPiece piece) {
                     if (token.is_cancelled()) return;
                     is_decoding_ = false;
                     status_ = piece.status;
                     coded_ = std::move(piece.unconsumed);
                     plain_ = std::move(piece.plain);
                     listener_.on_body_ready();
                   });
}

BodyReadResult DecompressingBodySource::fail(std::string_view error) {
  error_ = error;
  return BodyReadResult::failed();
}

StallReleaseAction DecompressingBodySource::release_for_stalled_client(const ClientStall& stall) {
  if (has_all_input_) return StallReleaseAction::kKeep;
  ClientStall of_input = stall;
  of_input.resume_offset = input_bytes_;
  const StallReleaseAction release = input_.release_for_stalled_client(of_input);
  return release == StallReleaseAction::kRewind ? StallReleaseAction::kCopy : release;
}

}  // namespace meridian::edge
