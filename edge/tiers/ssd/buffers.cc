#include "edge/tiers/ssd/buffers.h"

#include <sys/mman.h>

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "lib/base/check.h"

namespace meridian::ssd {

AlignedBuffer::AlignedBuffer(std::size_t bytes)
    : capacity_(round_up(bytes, kPageBytes)),
      memory_(static_cast<char*>(std::aligned_alloc(kPageBytes, capacity_))) {
  CHECK(memory_ != nullptr);
}

AlignedBuffer::~AlignedBuffer() {
  if (slab_ == nullptr) std::free(memory_);
}

// One huge page, divided into buffers of one size. The buffers are created on demand.
struct AlignedBuffer::Slab {
  static constexpr std::size_t kBytes = 2 << 20;
  // Larger buffers are not allocated from slabs, because too few would fit.
  static constexpr std::size_t kMaxBuffer = kBytes / 4;

  Slab() : memory(static_cast<char*>(std::aligned_alloc(kBytes, kBytes))) {
    CHECK(memory != nullptr);
    // Failure is harmless: without huge pages, the slab uses normal pages.
    (void)::madvise(memory, kBytes, MADV_HUGEPAGE);
  }
  Slab(const Slab&) = delete;
  Slab& operator=(const Slab&) = delete;
  ~Slab() {
    drop_buffers();
    // Return the pages to the kernel, because the allocator may retain them after free().
    (void)::madvise(memory, kBytes, MADV_DONTNEED);
    std::free(memory);
  }
  std::size_t buffer_bytes() const { return PageSizeClass::page_count(page_class) * kPageBytes; }
  bool has_free_buffer() const { return !free.empty() || (made + 1) * buffer_bytes() <= kBytes; }
  void drop_buffers() {
    for (AlignedBuffer* buffer : free) delete buffer;
    free.clear();
    made = 0;
  }
  AlignedBuffer* allocate_buffer() {
    ++used;
    if (free.empty()) return new AlignedBuffer(*this, memory + made++ * buffer_bytes(), buffer_bytes());
    AlignedBuffer* const buffer = free.back();
    free.pop_back();
    buffer->ref();
    return buffer;
  }

  char* const memory;
  unsigned page_class = 0;
  std::size_t made = 0;
  std::size_t used = 0;
  std::vector<AlignedBuffer*> free;
};

Ref<AlignedBuffer> AlignedBuffer::allocate(std::size_t bytes) {
  return Ref<AlignedBuffer>::adopt(new AlignedBuffer(bytes));
}

void AlignedBuffer::destroy() const noexcept {
  auto* self = const_cast<AlignedBuffer*>(this);
  const std::shared_ptr<BufferPool> pool = std::move(self->pool_);
  if (pool != nullptr) {
    pool->release_buffer(self);
  } else {
    delete self;
  }
}

BufferPool::BufferPool(std::uint64_t max_bytes, std::uint64_t max_idle_bytes)
    : max_bytes_(max_bytes), max_idle_bytes_(max_idle_bytes) {}

std::shared_ptr<BufferPool> BufferPool::create(std::uint64_t max_bytes, std::uint64_t max_idle_bytes) {
  return std::shared_ptr<BufferPool>(new BufferPool(max_bytes, max_idle_bytes));
}

BufferPool::~BufferPool() {
  for (const auto& buffers : idle_) {
    for (AlignedBuffer* buffer : buffers) delete buffer;
  }
}

Ref<AlignedBuffer> BufferPool::acquire(std::uint64_t bytes) {
  const std::uint64_t pages = round_up(bytes, kPageBytes) / kPageBytes;
  CHECK(pages <= PageSizeClass::kMaxPages);
  const unsigned page_class = PageSizeClass::class_for_page_count(pages);
  const std::uint64_t capacity = PageSizeClass::page_count(page_class) * kPageBytes;
  AlignedBuffer* buffer = nullptr;
  {
    MutexLock lock(mutex_);
    if (used_bytes_ + capacity > max_bytes_) return {};
    used_bytes_ += capacity;
    buffer = pop_idle_buffer(page_class);
    if (buffer == nullptr && capacity <= Slab::kMaxBuffer) buffer = allocate_from_slab(page_class);
  }
  if (buffer == nullptr) buffer = new AlignedBuffer(capacity);
  buffer->pool_ = shared_from_this();
  return Ref<AlignedBuffer>::adopt(buffer);
}

AlignedBuffer* BufferPool::pop_idle_buffer(unsigned page_class) {
  auto& idle = idle_[page_class];
  if (idle.empty()) return nullptr;
  AlignedBuffer* const buffer = idle.back();
  idle.pop_back();
  idle_bytes_ -= buffer->capacity();
  buffer->ref();
  return buffer;
}

AlignedBuffer* BufferPool::allocate_from_slab(unsigned page_class) {
  auto& open = open_[page_class];
  Slab* const slab = open.empty() ? acquire_slab(page_class) : open.back();
  if (slab == nullptr) return nullptr;
  if (slab->used == 0) min_idle_slabs_ = std::min(min_idle_slabs_, --idle_slabs_);
  AlignedBuffer* const buffer = slab->allocate_buffer();
  if (!slab->has_free_buffer()) open.pop_back();
  return buffer;
}

// Returns a new slab, or reassigns an unused slab of another size class. Returns nullptr if neither is
// possible.
BufferPool::Slab* BufferPool::acquire_slab(unsigned page_class) {
  const auto is_unused = [](const std::unique_ptr<Slab>& slab) { return slab->used == 0; };
  Slab* slab = nullptr;
  if (idle_bytes_ + Slab::kBytes <= max_idle_bytes_) {
    idle_bytes_ += Slab::kBytes;
    slab = slabs_.emplace_back(std::make_unique<Slab>()).get();
    ++idle_slabs_;
  } else if (const auto found = std::find_if(slabs_.begin(), slabs_.end(), is_unused);
             found != slabs_.end()) {
    slab = found->get();
    std::erase(open_[slab->page_class], slab);
    slab->drop_buffers();
  } else {
    return nullptr;
  }
  slab->page_class = page_class;
  open_[page_class].push_back(slab);
  return slab;
}

void BufferPool::release_buffer(AlignedBuffer* buffer) {
  const std::size_t capacity = buffer->capacity();
  {
    MutexLock lock(mutex_);
    used_bytes_ -= capacity;
    for (const Waiter& waiter : waiters_) waiter.call();
    waiters_.clear();
    if (Slab* const slab = buffer->slab_) {
      if (!slab->has_free_buffer()) open_[slab->page_class].push_back(slab);
      if (--slab->used == 0) ++idle_slabs_;
      slab->free.push_back(buffer);
      buffer = nullptr;
    } else if (idle_bytes_ + capacity <= max_idle_bytes_) {
      idle_bytes_ += capacity;
      idle_[PageSizeClass::class_for_page_count(capacity / kPageBytes)].push_back(buffer);
      buffer = nullptr;
    }
  }
  delete buffer;
}

bool BufferPool::notify_when_available(std::uint64_t bytes, const void* waiter_id,
                                       std::function<void()> call) {
  const std::uint64_t capacity = PageSizeClass::page_count(PageSizeClass::class_for_page_count(
                                     round_up(bytes, kPageBytes) / kPageBytes)) *
                                 kPageBytes;
  MutexLock lock(mutex_);
  if (used_bytes_ + capacity <= max_bytes_) return false;
  const auto is_who = [waiter_id](const Waiter& waiter) { return waiter.who == waiter_id; };
  if (std::none_of(waiters_.begin(), waiters_.end(), is_who))
    waiters_.push_back({waiter_id, std::move(call)});
  return true;
}

void BufferPool::cancel_waiter(const void* waiter_id) {
  MutexLock lock(mutex_);
  std::erase_if(waiters_, [waiter_id](const Waiter& waiter) { return waiter.who == waiter_id; });
}

std::uint64_t BufferPool::free_idle_slabs() {
  std::vector<std::unique_ptr<Slab>> gone;
  {
    MutexLock lock(mutex_);
    for (std::unique_ptr<Slab>& slab : slabs_) {
      if (min_idle_slabs_ <= 1) break;
      if (slab->used > 0) continue;
      std::erase(open_[slab->page_class], slab.get());
      gone.push_back(std::move(slab));
      --min_idle_slabs_;
    }
    std::erase(slabs_, nullptr);
    idle_slabs_ -= gone.size();
    idle_bytes_ -= gone.size() * Slab::kBytes;
    min_idle_slabs_ = idle_slabs_;
  }
  return gone.size() * Slab::kBytes;
}

std::uint64_t BufferPool::used_bytes() const {
  MutexLock lock(mutex_);
  return used_bytes_;
}

}  // namespace meridian::ssd
