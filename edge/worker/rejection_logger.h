#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <string>

#include "lib/base/log_rate_limiter.h"

namespace meridian::edge {

// Logs, at a limited rate, how many connections were rejected. Any thread.
class RejectionLogger {
 public:
  using Say = std::function<void(const std::string&)>;
  explicit RejectionLogger(Say say) : say_(std::move(say)) {}

  // Counts a rejected connection. `why` names the limit that was reached.
  void record_rejection(std::int64_t now_ms, const std::string& why) {
    count_.fetch_add(1, std::memory_order_relaxed);
    if (!pacer_.should_log(now_ms)) return;
    say_("clients were turned away: " + std::to_string(count_.exchange(0)) + "; " + why);
  }

 private:
  const Say say_;
  std::atomic<std::uint64_t> count_{0};  // rejections since the last log message
  LogRateLimiter pacer_;
};

}  // namespace meridian::edge
