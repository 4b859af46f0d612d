#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "edge/store/slice_plan.h"
#include "edge/store/store.h"

namespace meridian::edge {

// Stores the slices of a body that passes by: each slice that lies wholly in the part, as soon as its last
// byte has arrived. Holds at most one slice. On the worker's loop.
class SliceTee {
 public:
  // The bytes to come are `part` of the body of `object`, a detached one. `meta` is of the response that
  // brings it.
  SliceTee(Store& store, Ref<const Object> object, const SliceGrid& grid, const ByteSpan& part,
           const ObjectMeta& meta, std::function<bool()> still_valid);
  // Whether so many more bytes are of the part.
  bool can_accept(std::uint64_t bytes) const { return bytes <= part_.end - at_; }
  void append(SharedBytes bytes);
  std::uint64_t buffered_bytes() const { return buffered_bytes_; }
  unsigned stored_slices() const { return stored_slices_; }
  unsigned rejected_slices() const { return rejected_slices_; }

 private:
  void store_slice();

  Store& store_;
  const Ref<const Object> object_;
  const SliceGrid grid_;
  const ByteSpan part_;
  const ObjectMeta meta_;
  const std::function<bool()> still_valid_;
  ByteSpan slice_;    // that is being collected
  std::uint64_t at_;  // of the body: the byte that comes next
  std::vector<SharedBytes> pieces_;
  std::uint64_t buffered_bytes_ = 0;
  unsigned stored_slices_ = 0;
  unsigned rejected_slices_ = 0;
};

}  // namespace meridian::edge
