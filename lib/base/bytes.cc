#include "lib/base/bytes.h"

#include <malloc.h>

#include <cstdlib>
#include <cstring>
#include <new>

#include "lib/base/allocation_meter.h"
#include "lib/base/check.h"

namespace meridian {

Ref<RefCountedBuffer> RefCountedBuffer::allocate(std::size_t capacity) {
  AllocationMeter::charge(capacity);
  void* memory = std::malloc(sizeof(RefCountedBuffer) + capacity);
  CHECK(memory != nullptr);
  return Ref<RefCountedBuffer>::adopt(new (memory) RefCountedBuffer(capacity));
}

std::size_t malloc_footprint_bytes(const void* memory) noexcept {
  // glibc's only overhead beyond the usable size is a one-word header per chunk.
  return malloc_usable_size(const_cast<void*>(memory)) + sizeof(std::size_t);
}

std::size_t RefCountedBuffer::footprint_bytes() const noexcept { return malloc_footprint_bytes(this); }

void RefCountedBuffer::destroy() const noexcept {
  auto* self = const_cast<RefCountedBuffer*>(this);
  self->~RefCountedBuffer();
  std::free(self);
}

SharedBytes SharedBytes::copy_of(std::string_view bytes) {
  Ref<RefCountedBuffer> block = RefCountedBuffer::allocate(bytes.size());
  if (!bytes.empty()) std::memcpy(block->data(), bytes.data(), bytes.size());
  const char* data = block->data();
  return {std::move(block), data, bytes.size()};
}

}  // namespace meridian
