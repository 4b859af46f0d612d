#include "edge/body/sliced_body_source.h"

#include <algorithm>

namespace meridian::edge {

bool needs_unshared_fetch(const FillSubscription& fill) {
  if (fill.is_leader()) return false;
  const Fill::Status view = fill.fill_status();
  // The shared fetch may have failed after this request found it, but before the request read any of its
  // body.
  const bool joined_too_late =
      view.result == Fill::Result::kShared && view.body == BodyState::kBroken && fill.offset() == 0;
  return view.result == Fill::Result::kPrivate || joined_too_late;
}

BodyReadResult SlicedBodySource::read(const BodyReadRequest& wanted) {
  const std::uint64_t length = object_->body_size();
  if (wanted.offset >= length) return BodyReadResult::end(length);
  BodyReadRequest bounded = wanted;
  bounded.end = std::min(wanted.end, length);
  std::optional<BodyReadResult> read;
  while (!read) {
    if (fill_.is_subscribed())
      read = read_from_slice_fetch(bounded);
    else if (wanted.is_status_only())
      read = BodyReadResult::pending();
    else if (read = read_from_cached_slice(bounded); !read)
      supplier_.subscribe_to_fetch(object_, {bounded.offset, bounded.end});
  }
  read->is_last = read->has_data() && read->end_offset() == length;
  return *std::move(read);
}

std::optional<BodyReadResult> SlicedBodySource::read_from_cached_slice(const BodyReadRequest& wanted) {
  TieredStore& store = context_.store();
  const SsdChunkedObject& large = TieredStore::get_ssd_object(*object_);
  if (ram_slice_ && !ram_slice_->contains(wanted.offset)) ram_slice_.reset();
  if (!ram_slice_ && !chunks_.has_chunk_at(large, wanted.offset)) {
    chunks_.clear();
    const ByteSpan slice = supplier_.slice_grid(*object_).slice_containing(wanted.offset);
    Ref<const Object> in_ram = store.find_slice(*object_, slice.begin);
    const bool is_lost = lost_offset_ / large.chunk_bytes == wanted.offset / large.chunk_bytes;
    if (in_ram && wanted.offset < slice.begin + in_ram->body_size())
      ram_slice_.emplace(std::move(in_ram), slice.begin);
    else if (is_lost || !store.can_read_chunk_at(*object_, wanted.offset))
      return std::nullopt;
    prefetch_next_slice(slice, wanted);
  }
  if (ram_slice_) return ram_slice_->read(wanted);
  BodyReadResult read = chunks_.read(large, wanted);
  if (read.status != BodyReadResult::Status::kFailed) return read;
  lost_offset_ = wanted.offset;
  return std::nullopt;
}

std::optional<BodyReadResult> SlicedBodySource::read_from_slice_fetch(const BodyReadRequest& wanted) {
  const Fill::Result result = fill_.fill_status().result;
  if (result == Fill::Result::kPending) return BodyReadResult::pending();
  if (result == Fill::Result::kFailed) return fail();
  if (needs_unshared_fetch(fill_)) {
    supplier_.unsubscribe_from_shared_fetch();
    return std::nullopt;
  }
  const ByteSpan slice = supplier_.subscribed_range();
  if (wanted.offset < slice.begin + fill_.offset() || wanted.offset >= slice.end) {
    fill_.leave();
    return std::nullopt;
  }
  if (wanted.is_status_only()) {
    if (fill_.fill_status().body == BodyState::kComplete) prefetch_next_slice(slice, wanted);
    return BodyReadResult::pending();
  }
  fill_.seek(wanted.offset - slice.begin);
  SharedBytes piece;
  const FanoutBuffer::ReadResult progress = fill_.read(&piece, 1);
  if (progress.pieces > 0) {
    const std::uint64_t end = slice.begin + fill_.offset();
    if (end >= slice.end || (wanted.is_last_range && end >= wanted.end)) fill_.leave();
    return BodyReadResult{BodyReadResult::Status::kData, false, end - piece.size, std::move(piece)};
  }
  if (progress.state == BodyState::kStreaming) return BodyReadResult::pending();
  if (!progress.is_dropped) return fail();
  supplier_.unsubscribe_from_shared_fetch();
  return std::nullopt;
}

// Prefetches the next slice while the client reads `slice`, which hides the origin's latency.
void SlicedBodySource::prefetch_next_slice(const ByteSpan& slice, const BodyReadRequest& wanted) {
  if (slice.end >= wanted.end || std::exchange(prefetched_offset_, slice.end) == slice.end) return;
  const ByteSpan next = supplier_.slice_grid(*object_).slice_containing(slice.end);
  if (!context_.store().has_slice_range(*object_, next.begin, {slice.end, std::min(next.end, wanted.end)}))
    supplier_.prefetch(object_, next);
}

BodyReadResult SlicedBodySource::fail() {
  error_ = fill_.fill().error().context;
  if (!needs_whole_body()) context_.counters().add(stats::kSliceCuts);
  return BodyReadResult::failed();
}

ClientQueueLimits SlicedBodySource::client_queue_limits() const {
  const bool is_private = fill_.is_subscribed() && fill_.fill_status().result != Fill::Result::kPending &&
                          !fill_.fill().head().stored;
  return {is_private ? ClientQueueLimits::kPrivateBytes : ClientQueueLimits::kSharedBytes, 0};
}

StallReleaseAction SlicedBodySource::release_for_stalled_client(const ClientStall&) {
  if (fill_.is_subscribed()) {
    const bool is_pending = fill_.fill_status().result == Fill::Result::kPending;
    if (is_pending ? !supplier_.will_cache_fetched_slices(*object_) : !fill_.fill().head().stored)
      return StallReleaseAction::kKeep;
    fill_.leave();
  }
  ram_slice_.reset();
  chunks_.clear();
  return StallReleaseAction::kRewind;
}

}  // namespace meridian::edge
