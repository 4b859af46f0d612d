#include "edge/store/slice_cache_writer.h"

#include <algorithm>
#include <utility>

#include "lib/base/check.h"

namespace meridian::edge {

SliceCacheWriter::SliceCacheWriter(TieredStore& store, Ref<const Object> object, const SliceGrid& grid,
                                   const ByteSpan& part, const ObjectMeta& meta,
                                   std::function<bool()> still_valid)
    : store_(store),
      object_(std::move(object)),
      grid_(grid),
      part_(part),
      meta_(meta),
      still_valid_(std::move(still_valid)),
      slice_(grid.slice_containing(part.begin)),
      at_(part.begin) {}

void SliceCacheWriter::append(SharedBytes bytes) {
  CHECK(can_accept(bytes.size));
  while (bytes.size > 0) {
    const std::uint64_t part = std::min<std::uint64_t>(bytes.size, slice_.end - at_);
    const bool is_whole = slice_.begin >= part_.begin && slice_.end <= part_.end;
    if (is_whole) {
      pieces_.push_back(bytes.subrange(0, part));
      buffered_bytes_ += part;
    }
    at_ += part;
    bytes = bytes.subrange(part, bytes.size - part);
    if (at_ < slice_.end) return;
    if (is_whole) store_slice();
    if (at_ < part_.end) slice_ = grid_.slice_containing(at_);
  }
}

void SliceCacheWriter::store_slice() {
  const bool kept = store_.put_slice(*object_, slice_.begin, meta_, pieces_, still_valid_);
  ++(kept ? stored_slices_ : rejected_slices_);
  pieces_.clear();
  buffered_bytes_ = 0;
}

}  // namespace meridian::edge
