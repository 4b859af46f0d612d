#pragma once

#include <cstddef>
#include <cstdint>

namespace meridian {

// Counts the bytes that the current thread allocates for traffic, so that the thread can check the free
// memory after a bounded amount, however fast it allocates. Freed bytes are not counted.
class AllocationMeter {
 public:
  static void charge(std::size_t bytes) {
    allowance_ -= static_cast<std::int64_t>(bytes);
    if (allowance_ < 0) is_handler_due_ = true;
  }
  static bool is_exhausted() { return allowance_ < 0; }
  static void set_allowance(std::int64_t bytes) { allowance_ = bytes; }
  // See EventLoop::set_allocation_handler().
  static bool is_handler_due() { return is_handler_due_; }
  static void request_handler(bool is_due) { is_handler_due_ = is_due; }

 private:
  static inline constinit thread_local bool is_handler_due_ = false;
  static inline constinit thread_local std::int64_t allowance_ = INT64_MAX;
};

}  // namespace meridian
