#pragma once

#include <cstdint>
#include <functional>
#include <memory>

#include "lib/base/mutex.h"

namespace meridian::http {

// Accounts for one compiled program, whose DFA cache grows with the texts that it searches. A program is
// permanent if its largest size fits the allowance of the process. Any other program is compiled on demand,
// and can be evicted. Thread-safe.
class RegexMemory {
 public:
  // The allowance is unlimited until this call.
  static void set_permanent_allowance(std::uint64_t bytes);
  // Frees every program that is not permanent, as soon as its running searches end. Returns false if there is
  // none.
  static bool evict_programs();

  explicit RegexMemory(std::int64_t max_bytes);
  ~RegexMemory();
  RegexMemory(const RegexMemory&) = delete;
  RegexMemory& operator=(const RegexMemory&) = delete;

  std::int64_t max_bytes() const { return static_cast<std::int64_t>(max_bytes_); }
  // Returns true if the owner may keep the program. Otherwise it calls find_or_compile() for each search.
  bool is_permanent() const { return is_permanent_; }
  std::shared_ptr<const void> find_or_compile(
      const std::function<std::shared_ptr<const void>()>& compile) const EXCLUDES(mutex_);

 private:
  const std::uint64_t max_bytes_;
  const bool is_permanent_;
  // Guards `program_`. Held while it is compiled, and comes before the lock of all evictable programs.
  mutable Mutex mutex_;
  mutable std::weak_ptr<const void> program_ GUARDED_BY(mutex_);
};

}  // namespace meridian::http
