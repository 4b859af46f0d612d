#pragma once

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <optional>

namespace meridian::upstream {

// Spaces the requests to a server so that it gets no more of them in a second than this edge may send. A
// request books the next free moment and waits for it (the generic cell rate algorithm, ITU-T I.371). Any
// thread; no locks.
class RequestPacer {
 public:
  // Requests may come early by this much, so that a few at once need not wait.
  static constexpr std::int64_t kBurstToleranceNs = 100'000'000;

  // 0: no limit. Existing bookings stay.
  void set_rate(double requests_per_s) {
    interval_ns_.store(requests_per_s > 0 ? static_cast<std::int64_t>(1e9 / requests_per_s) : 0,
                       std::memory_order_relaxed);
  }
  bool is_limited() const { return interval_ns_.load(std::memory_order_relaxed) != 0; }
  // 0: no limit.
  double rate_per_s() const {
    const std::int64_t pause_ns = interval_ns_.load(std::memory_order_relaxed);
    return pause_ns == 0 ? 0 : 1e9 / static_cast<double>(pause_ns);
  }

  // After how many milliseconds the request may go. Nothing, and nothing is booked, when that is longer than
  // `most_ms`.
  std::optional<std::int64_t> reserve_send_time(std::int64_t now_ms, std::int64_t max_ms) {
    const std::int64_t now_ns = now_ms * 1'000'000;
    const std::int64_t pause_ns = interval_ns_.load(std::memory_order_relaxed);
    std::int64_t next_ns = next_ns_.load(std::memory_order_relaxed);
    for (;;) {
      const std::int64_t free_ns = std::max(next_ns, now_ns);
      const std::int64_t wait_ns = std::max<std::int64_t>(free_ns - now_ns - kBurstToleranceNs, 0);
      if (wait_ns > max_ms * 1'000'000) return std::nullopt;
      if (next_ns_.compare_exchange_weak(next_ns, free_ns + pause_ns, std::memory_order_relaxed))
        return (wait_ns + 999'999) / 1'000'000;
    }
  }

 private:
  std::atomic<std::int64_t> interval_ns_{0};  // from one request to the next; 0: no limit
  std::atomic<std::int64_t> next_ns_{0};      // the first moment that nobody has booked
};

}  // namespace meridian::upstream
