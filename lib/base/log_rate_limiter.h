#pragma once

#include <atomic>
#include <cstdint>

namespace meridian {

// Rate limiter for log messages: allows the first message, then at most one per minute. Thread-safe.
class LogRateLimiter {
 public:
  bool should_log(std::int64_t now_ms) {
    std::int64_t next_ms = next_ms_.load(std::memory_order_relaxed);
    return now_ms >= next_ms && next_ms_.compare_exchange_strong(next_ms, now_ms + kPauseMs);
  }

 private:
  static constexpr std::int64_t kPauseMs = 60'000;
  std::atomic<std::int64_t> next_ms_{0};
};

}  // namespace meridian
