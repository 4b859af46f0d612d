#pragma once

#include <algorithm>
#include <cstdint>

namespace meridian::http {

// A token bucket that limits abusive client actions, such as stream resets and control frames. Tokens refill
// over time up to `size`. add_credit() rewards useful work with extra tokens, up to `max_credit`.
class AbuseBudget {
 public:
  static constexpr double kRefillMs = 30'000;

  AbuseBudget(std::uint64_t size, std::uint64_t max_credit, std::int64_t now_ms)
      : size_(static_cast<double>(size)),
        max_credit_(static_cast<double>(max_credit)),
        left_(size_),
        at_ms_(now_ms) {}

  // Spends tokens. Returns false if the budget is exhausted.
  [[nodiscard]] bool try_spend(std::int64_t now_ms, double tokens = 1) {
    const double refill = size_ * static_cast<double>(now_ms - at_ms_) / kRefillMs;
    at_ms_ = now_ms;
    left_ = std::max(left_, std::min(size_, left_ + refill)) - tokens;
    return left_ >= 0;
  }
  void add_credit(double amount) { left_ = std::min(max_credit_, left_ + amount); }

 private:
  double size_;
  double max_credit_;
  double left_;
  std::int64_t at_ms_;
};

}  // namespace meridian::http
