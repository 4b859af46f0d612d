#pragma once

#include <cstdint>
#include <deque>
#include <optional>

namespace meridian::edge {

// Whether this edge reaches any origin, by the requests of the last seconds. If all of them have failed, it
// reaches none until one answers again: a region that is cut off soon has no clients that ask. On one thread.
class OriginReachability {
 public:
  // Shorter than the time in which an edge that is cut off finds other regions dead.
  static constexpr std::int64_t kWindowMs = 3000;

  // Both count from the start of the program. Returns nullopt if no origin was asked lately.
  std::optional<bool> update(std::int64_t now_ms, std::uint64_t answers, std::uint64_t failures) {
    // Reports of several nodes come close together.
    if (samples_.empty() || now_ms - samples_.back().now_ms >= kWindowMs / 20)
      samples_.push_back({now_ms, answers, failures});
    while (samples_.size() > 1 && samples_[1].now_ms <= now_ms - kWindowMs) samples_.pop_front();
    const bool is_answered = answers > samples_.front().answers;
    is_lost_ = !is_answered && (is_lost_ || failures > samples_.front().failures);
    if (is_answered) return true;
    return is_lost_ ? std::optional(false) : std::nullopt;
  }

 private:
  struct Sample {
    std::int64_t now_ms;
    std::uint64_t answers, failures;
  };
  std::deque<Sample> samples_;
  bool is_lost_ = false;
};

}  // namespace meridian::edge
