#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "edge/store/slice_plan.h"
#include "edge/store/store.h"

namespace meridian::edge {

// Caches the slices of a streaming body: each slice that lies fully within the received range is stored as
// soon as its last byte arrives. Buffers at most one slice. Runs on the worker's event loop.
class SliceCacheWriter {
 public:
  // `part` is the byte range of the body of `object` that will be appended. `meta` belongs to the response
  // that delivers that range.
  SliceCacheWriter(TieredStore& store, Ref<const Object> object, const SliceGrid& grid, const ByteSpan& part,
                   const ObjectMeta& meta, std::function<bool()> still_valid);
  // Returns true if `bytes` more bytes still fit within the expected range.
  bool can_accept(std::uint64_t bytes) const { return bytes <= part_.end - at_; }
  void append(SharedBytes bytes);
  std::uint64_t buffered_bytes() const { return buffered_bytes_; }
  unsigned stored_slices() const { return stored_slices_; }
  unsigned rejected_slices() const { return rejected_slices_; }

 private:
  void store_slice();

  TieredStore& store_;
  const Ref<const Object> object_;
  const SliceGrid grid_;
  const ByteSpan part_;
  const ObjectMeta meta_;
  const std::function<bool()> still_valid_;
  ByteSpan slice_;    // the slice being buffered
  std::uint64_t at_;  // body offset of the next incoming byte
  std::vector<SharedBytes> pieces_;
  std::uint64_t buffered_bytes_ = 0;
  unsigned stored_slices_ = 0;
  unsigned rejected_slices_ = 0;
};

}  // namespace meridian::edge
