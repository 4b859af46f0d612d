#include "edge/body/fill_body_source.h"

#include <utility>

namespace meridian::edge {

BodyReadResult FillBodySource::read(const BodyReadRequest& wanted) {
  if (failure_ != Failure::kNone) return BodyReadResult::failed();
  if (wanted.offset < base_) return fail(Failure::kDropped);
  fill_.seek(wanted.offset - base_);
  SharedBytes piece;
  const FanoutBuffer::ReadResult progress = fill_.read(&piece, wanted.is_status_only() ? 0 : 1);
  if (progress.is_in_backing) return read_from_ssd(wanted);
  chunks_.clear();
  if (progress.pieces > 0) {
    const std::uint64_t offset = base_ + fill_.offset() - piece.size;
    return {BodyReadResult::Status::kData, progress.state == BodyState::kComplete, offset, std::move(piece),
            progress.state == BodyState::kStreaming && !progress.has_more};
  }
  if (progress.state == BodyState::kComplete) return BodyReadResult::end(base_ + fill_.fill().body().size());
  if (progress.state == BodyState::kStreaming) return BodyReadResult::pending();
  return fail(progress.is_dropped ? Failure::kDropped : Failure::kBroken);
}

BodyReadResult FillBodySource::read_from_ssd(const BodyReadRequest& wanted) {
  const Ref<const RefCounted> backing = fill_.fill().body().backing_store();
  // The fetching thread may have removed the SSD copy since read() checked for it. In that case, repeat
  // read() to get the buffer's new state.
  if (!backing) return read(wanted);
  BodyReadRequest in_fill = wanted;
  in_fill.offset -= base_;
  in_fill.end -= base_;
  BodyReadResult piece = chunks_.read(static_cast<const DetachedBody&>(*backing).ssd_object(), in_fill);
  piece.offset += base_;
  return piece.status == BodyReadResult::Status::kFailed ? fail(Failure::kDisk) : piece;
}

BodyReadResult FillBodySource::fail(Failure failure) {
  failure_ = failure;
  return BodyReadResult::failed();
}

ClientQueueLimits FillBodySource::client_queue_limits() const {
  const FillHead& head = fill_.fill().head();
  if (head.stored)
    return {ClientQueueLimits::kSharedBytes, head.length ? ClientQueueLimits::kCopyBytes : SIZE_MAX};
  const bool is_small = head.length.value_or(UINT64_MAX) <= ClientQueueLimits::kCopyBytes;
  return {is_small ? ClientQueueLimits::kCopyBytes : ClientQueueLimits::kPrivateBytes};
}

StallReleaseAction FillBodySource::release_for_stalled_client(const ClientStall& stall) {
  if (fill_.fill().body().backing_store()) {
    // Free the SSD chunk, or cancel its pending read. That read may be waiting for a read buffer that is
    // pinned by this stalled client's queue.
    chunks_.clear();
    return StallReleaseAction::kRewind;
  }
  if (!fill_.drop_if_blocking(stall.is_long_stall())) return StallReleaseAction::kKeep;
  failure_ = Failure::kDropped;
  return StallReleaseAction::kRewind;
}

std::string_view FillBodySource::trailers() const {
  const Fill& fill = fill_.fill();
  return fill.current_status().body == BodyState::kComplete ? fill.head().trailer_block : std::string_view();
}

std::string FillBodySource::error() const {
  if (failure_ == Failure::kBroken) return fill_.fill().error().context;
  if (failure_ == Failure::kDisk) return std::string(SsdChunkReader::kError);
  return "the client was too slow for a shared fetch, and the edge cannot identify the response to fetch the "
         "rest";
}

}  // namespace meridian::edge
