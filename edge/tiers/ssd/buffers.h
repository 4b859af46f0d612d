#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "edge/tiers/ssd/place.h"
#include "lib/base/bytes.h"
#include "lib/base/mutex.h"

namespace meridian::ssd {

class BufferPool;

// Whole pages of memory for direct I/O. Slices keep them alive while their bytes are being sent to a client.
// The last reference returns the buffer to its pool.
class AlignedBuffer final : public RefCounted {
 public:
  char* data() { return memory_; }
  const char* data() const { return memory_; }
  std::size_t capacity() const { return capacity_; }
  std::size_t footprint_bytes() const noexcept override { return capacity_ + sizeof *this; }
  // Allocates a buffer that belongs to no pool.
  static Ref<AlignedBuffer> allocate(std::size_t bytes);

 private:
  friend class BufferPool;
  struct Slab;
  explicit AlignedBuffer(std::size_t bytes);
  AlignedBuffer(Slab& slab, char* memory, std::size_t bytes)
      : capacity_(bytes), memory_(memory), slab_(&slab) {}
  ~AlignedBuffer() override;
  void destroy() const noexcept override;

  std::size_t capacity_;
  char* memory_;
  Slab* slab_ = nullptr;              // the slab that has the memory
  std::shared_ptr<BufferPool> pool_;  // while it is in use
};

// A pool of buffers: a limited number in use, and some free ones for reuse. Free buffers are kept, if
// possible, in slabs of the size of a huge page, each with buffers of one size. Huge pages cost the kernel
// less when the disk reads into them, and the processor less when they are checked and sent. A slab without
// buffers in use can change to another size. Any thread.
class BufferPool final : public std::enable_shared_from_this<BufferPool> {
 public:
  // Allows at most `most_bytes` in use, and keeps at most `most_idle_bytes` of free buffers.
  static std::shared_ptr<BufferPool> create(std::uint64_t max_bytes, std::uint64_t max_idle_bytes);
  ~BufferPool();
  BufferPool(const BufferPool&) = delete;
  BufferPool& operator=(const BufferPool&) = delete;

  // Returns a buffer for `bytes`, up to PageClass::kMostPages; empty if too much is in use.
  Ref<AlignedBuffer> acquire(std::uint64_t bytes) EXCLUDES(mutex_);
  std::uint64_t used_bytes() const EXCLUDES(mutex_);
  // Calls `call` once when a buffer has been returned, on the thread that released it and under the pool's
  // lock, so it must only post. `who` must ask again after each call; asking twice leads to one call. Returns
  // false if there is room now.
  [[nodiscard]] bool notify_when_available(std::uint64_t bytes, const void* who, std::function<void()> call)
      EXCLUDES(mutex_);
  // After this returns, `who` is no longer called.
  void cancel_waiter(const void* who) EXCLUDES(mutex_);
  // To be called now and then: frees the slabs that nobody has needed since the last call, but for one.
  // Returns their bytes.
  std::uint64_t free_idle_slabs() EXCLUDES(mutex_);

 private:
  friend class AlignedBuffer;
  BufferPool(std::uint64_t max_bytes, std::uint64_t max_idle_bytes);
  using Slab = AlignedBuffer::Slab;
  void release_buffer(AlignedBuffer* buffer) EXCLUDES(mutex_);
  // Returns a free buffer or one from a slab; nullptr if there is none.
  AlignedBuffer* pop_idle_buffer(unsigned page_class) REQUIRES(mutex_);
  AlignedBuffer* allocate_from_slab(unsigned page_class) REQUIRES(mutex_);
  Slab* open_slab(unsigned page_class) REQUIRES(mutex_);

  const std::uint64_t max_bytes_;
  const std::uint64_t max_idle_bytes_;
  // Guards the free buffers. Held while a buffer is taken or given back; readers that wait for one are
  // posted to under it.
  mutable Mutex mutex_;
  std::uint64_t used_bytes_ GUARDED_BY(mutex_) = 0;
  std::uint64_t idle_bytes_ GUARDED_BY(mutex_) = 0;
  std::array<std::vector<AlignedBuffer*>, PageClass::kCount> idle_ GUARDED_BY(mutex_);
  std::vector<std::unique_ptr<Slab>> slabs_ GUARDED_BY(mutex_);
  std::size_t idle_slabs_ GUARDED_BY(mutex_) = 0;      // of which nothing is in use
  std::size_t min_idle_slabs_ GUARDED_BY(mutex_) = 0;  // since give_back_idle() was called
  std::array<std::vector<Slab*>, PageClass::kCount> open_ GUARDED_BY(mutex_);  // that have room, by size
  struct Waiter {
    const void* who;
    std::function<void()> call;
  };
  std::vector<Waiter> waiters_ GUARDED_BY(mutex_);
};

}  // namespace meridian::ssd
