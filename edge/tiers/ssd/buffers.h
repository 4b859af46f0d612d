#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "edge/tiers/ssd/record_location.h"
#include "lib/base/bytes.h"
#include "lib/base/mutex.h"

namespace meridian::ssd {

class BufferPool;

// Page-aligned, reference-counted buffer for direct I/O. It stays alive while its bytes are being sent to a
// client. The last reference returns it to its pool.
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
  Slab* slab_ = nullptr;              // the slab that owns the memory, if any
  std::shared_ptr<BufferPool> pool_;  // the owning pool; set while the buffer is in use
};

// Thread-safe pool of I/O buffers that limits the bytes in use and keeps some free buffers for reuse. Where
// possible, buffers come from slabs of one huge page, each divided into buffers of one size. Huge pages make
// disk reads, checksums and sends cheaper. An unused slab can be reassigned to another buffer size.
class BufferPool final : public std::enable_shared_from_this<BufferPool> {
 public:
  // Creates a pool that allows at most `max_bytes` in use and retains at most `max_idle_bytes` of free
  // buffers.
  static std::shared_ptr<BufferPool> create(std::uint64_t max_bytes, std::uint64_t max_idle_bytes);
  ~BufferPool();
  BufferPool(const BufferPool&) = delete;
  BufferPool& operator=(const BufferPool&) = delete;

  // Returns a buffer of at least `bytes`, up to PageSizeClass::kMaxPages pages. Returns an empty Ref if the
  // pool's limit is reached.
  Ref<AlignedBuffer> acquire(std::uint64_t bytes) EXCLUDES(mutex_);
  std::uint64_t used_bytes() const EXCLUDES(mutex_);
  // Registers `call` to run once when a buffer is released. It runs on the releasing thread under the pool's
  // lock, so it must only post a task. `who` identifies the waiter, which has at most one registration and
  // must renew it after each call. Returns false, without registering, if `bytes` are available now.
  [[nodiscard]] bool notify_when_available(std::uint64_t bytes, const void* waiter_id,
                                           std::function<void()> call) EXCLUDES(mutex_);
  // Cancels the registration of `who`; its callback does not run after this returns.
  void cancel_waiter(const void* waiter_id) EXCLUDES(mutex_);
  // Frees all but one of the slabs that were unused since the last call, and returns the bytes freed. Call
  // periodically.
  std::uint64_t free_idle_slabs() EXCLUDES(mutex_);

 private:
  friend class AlignedBuffer;
  BufferPool(std::uint64_t max_bytes, std::uint64_t max_idle_bytes);
  using Slab = AlignedBuffer::Slab;
  void release_buffer(AlignedBuffer* buffer) EXCLUDES(mutex_);
  // Returns a free buffer or one from a slab; nullptr if there is none.
  AlignedBuffer* pop_idle_buffer(unsigned page_class) REQUIRES(mutex_);
  AlignedBuffer* allocate_from_slab(unsigned page_class) REQUIRES(mutex_);
  Slab* acquire_slab(unsigned page_class) REQUIRES(mutex_);

  const std::uint64_t max_bytes_;
  const std::uint64_t max_idle_bytes_;
  // Guards the free lists. Held while a buffer is acquired or released; waiters' callbacks run under it.
  mutable Mutex mutex_;
  std::uint64_t used_bytes_ GUARDED_BY(mutex_) = 0;
  std::uint64_t idle_bytes_ GUARDED_BY(mutex_) = 0;
  std::array<std::vector<AlignedBuffer*>, PageSizeClass::kCount> idle_ GUARDED_BY(mutex_);
  std::vector<std::unique_ptr<Slab>> slabs_ GUARDED_BY(mutex_);
  std::size_t idle_slabs_ GUARDED_BY(mutex_) = 0;  // number of slabs with no buffer in use

  // Minimum of `idle_slabs_` since the last free_idle_slabs().
  std::size_t min_idle_slabs_ GUARDED_BY(mutex_) = 0;
  // Slabs with free space, by size class.
  std::array<std::vector<Slab*>, PageSizeClass::kCount> open_ GUARDED_BY(mutex_);
  struct Waiter {
    const void* who;
    std::function<void()> call;
  };
  std::vector<Waiter> waiters_ GUARDED_BY(mutex_);
};

}  // namespace meridian::ssd
