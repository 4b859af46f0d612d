#include "lib/http/text/regex_memory.h"

#include <atomic>
#include <unordered_map>

#include "lib/base/allocation_meter.h"

namespace meridian::http {
namespace {

struct RegexPool {
  using Programs = std::unordered_map<const RegexMemory*, std::shared_ptr<const void>>;

  bool try_reserve(std::uint64_t bytes) {
    if (reserved_bytes.fetch_add(bytes) + bytes <= allowance_bytes) return true;
    reserved_bytes -= bytes;
    return false;
  }

  std::atomic<std::uint64_t> allowance_bytes{UINT64_MAX}, reserved_bytes{0};
  // Guards `evictable`. Held to insert or remove entries.
  Mutex mutex;
  Programs evictable GUARDED_BY(mutex);
};

// The pool is never destroyed, because static objects may hold expressions.
RegexPool& regex_pool() {
  static RegexPool* const pool = std::make_unique<RegexPool>().release();
  return *pool;
}

}  // namespace

void RegexMemory::set_permanent_allowance(std::uint64_t bytes) { regex_pool().allowance_bytes = bytes; }

bool RegexMemory::evict_programs() {
  RegexPool& pool = regex_pool();
  RegexPool::Programs evicted;  // destroyed after the lock is released
  const MutexLock lock(pool.mutex);
  evicted.swap(pool.evictable);
  return !evicted.empty();
}

RegexMemory::RegexMemory(std::int64_t max_bytes)
    : max_bytes_(static_cast<std::uint64_t>(max_bytes)),
      is_permanent_(regex_pool().try_reserve(max_bytes_)) {}

RegexMemory::~RegexMemory() {
  RegexPool& pool = regex_pool();
  if (is_permanent_) {
    pool.reserved_bytes -= max_bytes_;
    return;
  }
  const MutexLock lock(pool.mutex);
  pool.evictable.erase(this);
}

std::shared_ptr<const void> RegexMemory::find_or_compile(
    const std::function<std::shared_ptr<const void>()>& compile) const {
  const MutexLock lock(mutex_);
  std::shared_ptr<const void> program = program_.lock();
  if (program != nullptr) return program;
  program = compile();
  program_ = program;
  AllocationMeter::charge(max_bytes_);
  RegexPool& pool = regex_pool();
  const MutexLock pool_lock(pool.mutex);
  pool.evictable[this] = program;
  return program;
}

}  // namespace meridian::http
