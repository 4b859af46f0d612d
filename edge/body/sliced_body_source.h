#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "edge/body/body_source.h"
#include "edge/body/memory_body_source.h"
#include "edge/body/ssd_chunk_reader.h"
#include "edge/fill/collapsing/fill_subscription.h"
#include "edge/fill/loop_context.h"
#include "edge/store/slice_plan.h"

namespace meridian::edge {

// Fetches slices (aligned ranges of a large body) on behalf of a request. The request decides what may be
// shared and stored.
class SliceSupplier {
 public:
  // Returns true if the uncached parts of this object's body can be fetched as slices (range requests).
  virtual bool can_fetch_missing_slices(const Object& object) const = 0;
  virtual SliceGrid slice_grid(const Object& object) const = 0;
  // Returns true if a slice that this request fetches is expected to be stored.
  virtual bool will_cache_fetched_slices(const Object& object) const = 0;
  // Subscribes the request to a fetch that includes the first byte of `wanted`.
  virtual void subscribe_to_fetch(const Ref<const Object>& object, const ByteSpan& wanted) = 0;
  // Returns the byte range covered by the fetch of the last subscribe_to_fetch().
  virtual ByteSpan subscribed_range() const = 0;
  // Leaves the slice fetch that subscribe_to_fetch() joined. The next subscribe_to_fetch() for the same slice
  // starts a fetch for this request alone.
  virtual void unsubscribe_from_shared_fetch() = 0;
  // Starts fetching the slice in the background; this request does not wait for it. Does nothing unless the
  // result can be shared with other requests.
  virtual void prefetch(const Ref<const Object>& object, const ByteSpan& slice) = 0;

 protected:
  ~SliceSupplier() = default;
};

// Returns true if this request must fetch the slice itself, because the fetch that another request started is
// private or has already failed.
bool needs_unshared_fetch(const FillSubscription& fill);

// Reads a stored body with missing slices. Stored slices come from RAM and SSD. Missing slices are fetched in
// the order in which the client reads them, at most one slice ahead.
class SlicedBodySource final : public BodySource {
 public:
  // `fill` may already be subscribed to a slice fetch that `supplier` started. Pass `lost_offset` if a disk
  // read has failed at that body offset: the chunk there is then fetched again instead of read from disk.
  SlicedBodySource(LoopContext& context, BodyListener& listener, SliceSupplier& supplier,
                   FillSubscription& fill, Ref<const Object> object, std::uint64_t lost_offset = UINT64_MAX)
      : context_(context),
        supplier_(supplier),
        fill_(fill),
        object_(std::move(object)),
        chunks_(context.store(), listener),
        lost_offset_(lost_offset) {}

  BodyReadResult read(const BodyReadRequest& wanted) override;
  ClientQueueLimits client_queue_limits() const override;
  StallReleaseAction release_for_stalled_client(const ClientStall& stall) override;
  std::string error() const override { return error_; }
  const Object& object() const { return *object_; }
  // Returns true if the read has failed although a fetch of the whole body may still yield the same bytes.
  bool needs_whole_body() const { return error_ == kRangeIgnoredError; }

 private:
  // read_from_slice_fetch() reads from the running fetch of a slice. read_from_cached_slice() reads a slice
  // from RAM or SSD.
  // Each returns nullopt if it cannot supply the requested bytes.
  std::optional<BodyReadResult> read_from_slice_fetch(const BodyReadRequest& wanted);
  std::optional<BodyReadResult> read_from_cached_slice(const BodyReadRequest& wanted);
  void prefetch_next_slice(const ByteSpan& slice, const BodyReadRequest& wanted);
  BodyReadResult fail();

  LoopContext& context_;
  SliceSupplier& supplier_;
  FillSubscription& fill_;
  const Ref<const Object> object_;
  std::optional<MemoryBodySource> ram_slice_;
  SsdChunkReader chunks_;
  std::uint64_t lost_offset_;
  std::uint64_t prefetched_offset_ = UINT64_MAX;
  std::string error_;
};

}  // namespace meridian::edge
