#include "edge/body/fill_source.h"

#include <utility>

namespace meridian::edge {

BodyRead FillSource::read(const ReadRequest& wanted) {
  if (failure_ != Failure::kNone) return BodyRead::failed();
  if (wanted.offset < base_) return fail(Failure::kDropped);
  fill_.seek(wanted.offset - base_);
  SharedBytes piece;
  const FanoutBuffer::ReadResult progress = fill_.read(&piece, wanted.is_poll() ? 0 : 1);
  if (progress.is_in_backing) return read_from_ssd(wanted);
  chunks_.clear();
  if (progress.pieces > 0) {
    const std::uint64_t offset = base_ + fill_.offset() - piece.size;
    return {BodyRead::Status::kData, progress.state == BodyState::kComplete, offset, std::move(piece),
            progress.state == BodyState::kStreaming && !progress.has_more};
  }
  if (progress.state == BodyState::kComplete) return BodyRead::end(base_ + fill_.fill().body().size());
  if (progress.state == BodyState::kStreaming) return BodyRead::pending();
  return fail(progress.is_dropped ? Failure::kDropped : Failure::kBroken);
}

BodyRead FillSource::read_from_ssd(const ReadRequest& wanted) {
  const Ref<const RefCounted> backing = fill_.fill().body().backing();
  // The producer, on another thread, may have just stopped writing to SSD.
  if (!backing) return read(wanted);
  ReadRequest in_fill = wanted;
  in_fill.offset -= base_;
  in_fill.end -= base_;
  BodyRead piece = chunks_.read(static_cast<const DetachedBody&>(*backing).ssd_object(), in_fill);
  piece.offset += base_;
  return piece.status == BodyRead::Status::kFailed ? fail(Failure::kDisk) : piece;
}

BodyRead FillSource::fail(Failure failure) {
  failure_ = failure;
  return BodyRead::failed();
}

QueueLimits FillSource::limits() const {
  const FillHead& head = fill_.fill().head();
  if (head.stored) return {QueueLimits::kSharedBytes, head.length ? QueueLimits::kCopyBytes : SIZE_MAX};
  const bool is_small = head.length.value_or(UINT64_MAX) <= QueueLimits::kCopyBytes;
  return {is_small ? QueueLimits::kCopyBytes : QueueLimits::kPrivateBytes};
}

ReleaseAction FillSource::release(const ClientStall& stall) {
  if (fill_.fill().body().backing()) {
    // Also cancel a running read, which may be waiting for the buffers that this client's queue pins.
    chunks_.clear();
    return ReleaseAction::kRewind;
  }
  if (!fill_.drop_if_blocking(stall.is_long())) return ReleaseAction::kKeep;
  failure_ = Failure::kDropped;
  return ReleaseAction::kRewind;
}

std::string_view FillSource::trailers() const {
  const Fill& fill = fill_.fill();
  return fill.view().body == BodyState::kComplete ? fill.head().trailer_block : std::string_view();
}

std::string FillSource::error() const {
  if (failure_ == Failure::kBroken) return fill_.fill().error().context;
  if (failure_ == Failure::kDisk) return std::string(SsdChunkReader::kError);
  return "the client was too slow for a shared fetch, and the edge cannot identify the response to fetch the "
         "rest";
}

}  // namespace meridian::edge
