#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "lib/base/log_rate_limiter.h"
#include "lib/base/logger.h"

namespace meridian::edge {

// Logs how many connections were rejected, with rate limiting. Thread-safe.
class RejectionLogger {
 public:
  explicit RejectionLogger(Logger logger) : logger_(std::move(logger)) {}

  // Counts a rejected connection. `why` names the limit that was reached.
  void record_rejection(std::int64_t now_ms, const std::string& why) {
    count_.fetch_add(1, std::memory_order_relaxed);
    if (!pacer_.should_log(now_ms)) return;
    logger_.warning("clients were turned away: " + std::to_string(count_.exchange(0)) + "; " + why);
  }

 private:
  const Logger logger_;
  std::atomic<std::uint64_t> count_{0};  // rejections since the last log message
  LogRateLimiter pacer_;
};

}  // namespace meridian::edge
