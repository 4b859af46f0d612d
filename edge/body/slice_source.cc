#include "edge/body/slice_source.h"

#include <algorithm>

namespace meridian::edge {

bool needs_own_fetch(const FillSubscription& fill) {
  if (fill.is_leader()) return false;
  const Fill::Status view = fill.view();
  // The fetch may have failed between the lookup and the subscription.
  const bool joined_too_late =
      view.result == Fill::Result::kShared && view.body == BodyState::kBroken && fill.offset() == 0;
  return view.result == Fill::Result::kPrivate || joined_too_late;
}

BodyRead SliceSource::read(const ReadRequest& wanted) {
  const std::uint64_t length = object_->body_size();
  if (wanted.offset >= length) return BodyRead::end(length);
  ReadRequest bounded = wanted;
  bounded.end = std::min(wanted.end, length);
  std::optional<BodyRead> read;
  while (!read) {
    if (fill_.is_subscribed())
      read = read_fetched(bounded);
    else if (wanted.is_poll())
      read = BodyRead::pending();
    else if (read = read_stored(bounded); !read)
      supplier_.subscribe(object_, {bounded.offset, bounded.end});
  }
  read->is_last = read->has_data() && read->end_offset() == length;
  return *std::move(read);
}

std::optional<BodyRead> SliceSource::read_stored(const ReadRequest& wanted) {
  Store& store = context_.store();
  const SsdChunkedObject& large = Store::ssd_object_of(*object_);
  if (ram_slice_ && !ram_slice_->contains(wanted.offset)) ram_slice_.reset();
  if (!ram_slice_ && !chunks_.has_chunk_at(large, wanted.offset)) {
    chunks_.clear();
    const ByteSpan slice = supplier_.slice_grid(*object_).slice_containing(wanted.offset);
    Ref<const Object> in_ram = store.find_slice(*object_, slice.begin);
    const bool is_lost = lost_offset_ / large.chunk_bytes == wanted.offset / large.chunk_bytes;
    if (in_ram && wanted.offset < slice.begin + in_ram->body_size())
      ram_slice_.emplace(std::move(in_ram), slice.begin);
    else if (is_lost || !store.may_read_chunk_at(*object_, wanted.offset))
      return std::nullopt;
    prefetch_after(slice, wanted);
  }
  if (ram_slice_) return ram_slice_->read(wanted);
  BodyRead read = chunks_.read(large, wanted);
  if (read.status != BodyRead::Status::kFailed) return read;
  lost_offset_ = wanted.offset;
  return std::nullopt;
}

std::optional<BodyRead> SliceSource::read_fetched(const ReadRequest& wanted) {
  const Fill::Result result = fill_.view().result;
  if (result == Fill::Result::kPending) return BodyRead::pending();
  if (result == Fill::Result::kFailed) return fail();
  if (needs_own_fetch(fill_)) {
    supplier_.leave_shared_fetch();
    return std::nullopt;
  }
  const ByteSpan slice = supplier_.subscribed_range();
  if (wanted.offset < slice.begin + fill_.offset() || wanted.offset >= slice.end) {
    fill_.leave();
    return std::nullopt;
  }
  if (wanted.is_poll()) {
    if (fill_.view().body == BodyState::kComplete) prefetch_after(slice, wanted);
    return BodyRead::pending();
  }
  fill_.seek(wanted.offset - slice.begin);
  SharedBytes piece;
  const FanoutBuffer::ReadResult progress = fill_.read(&piece, 1);
  if (progress.pieces > 0) {
    const std::uint64_t end = slice.begin + fill_.offset();
    if (end >= slice.end || (wanted.is_last_range && end >= wanted.end)) fill_.leave();
    return BodyRead{BodyRead::Status::kData, false, end - piece.size, std::move(piece)};
  }
  if (progress.state == BodyState::kStreaming) return BodyRead::pending();
  if (!progress.is_dropped) return fail();
  supplier_.leave_shared_fetch();
  return std::nullopt;
}

// The next slice is fetched while the client reads this one, which hides the origin's latency.
void SliceSource::prefetch_after(const ByteSpan& slice, const ReadRequest& wanted) {
  if (slice.end >= wanted.end || std::exchange(prefetched_offset_, slice.end) == slice.end) return;
  const ByteSpan next = supplier_.slice_grid(*object_).slice_containing(slice.end);
  if (!context_.store().has_slice_range(*object_, next.begin, {slice.end, std::min(next.end, wanted.end)}))
    supplier_.prefetch(object_, next);
}

BodyRead SliceSource::fail() {
  context_.counters().add(stats::kSliceCuts);
  error_ = fill_.fill().error().context;
  return BodyRead::failed();
}

QueueLimits SliceSource::limits() const {
  const bool is_private =
      fill_.is_subscribed() && fill_.view().result != Fill::Result::kPending && !fill_.fill().head().stored;
  return {is_private ? QueueLimits::kPrivateBytes : QueueLimits::kSharedBytes, 0};
}

ReleaseAction SliceSource::release(const ClientStall&) {
  if (fill_.is_subscribed()) {
    const bool is_pending = fill_.view().result == Fill::Result::kPending;
    if (is_pending ? !supplier_.will_store(*object_) : !fill_.fill().head().stored)
      return ReleaseAction::kKeep;
    fill_.leave();
  }
  ram_slice_.reset();
  chunks_.clear();
  return ReleaseAction::kRewind;
}

}  // namespace meridian::edge
