#pragma once

#include <atomic>
#include <cstdint>

namespace meridian {

// A circuit breaker: keeps requests away from a failing server. After `failures` failures in a row, the first
// of them at least `span_ms` ago, the breaker opens for `open_ms`. Then one trial request may pass
// (half-open). The trial's outcome closes the breaker or opens it again. The span keeps one bad moment from
// being taken for an outage: requests that run at the same time fail at the same time, for example when a
// server restarts one of its processes, or when one URL makes it close connections. Any thread; no locks.
class CircuitBreaker {
 public:
  enum class State : std::uint8_t { kClosed, kOpen, kHalfOpen };
  // How a request may pass. Report its outcome with succeeded(), failed() or abandoned(). kLastResort:
  // enter() refused the request, but the caller sends it anyway, because there is no other server.
  enum class Admission : std::uint8_t { kRefused, kNormal, kTrial, kLastResort };

  CircuitBreaker(unsigned failures, std::int64_t span_ms, std::int64_t open_ms)
      : limit_(failures), span_ms_(span_ms), open_ms_(open_ms) {}

  State state(std::int64_t now_ms) const {
    const std::int64_t until = open_until_ms_.load(std::memory_order_acquire);
    if (until == 0) return State::kClosed;
    return now_ms < until ? State::kOpen : State::kHalfOpen;
  }
  // Whether enter() could succeed now.
  bool would_admit(std::int64_t now_ms) const {
    const State s = state(now_ms);
    return s == State::kClosed || (s == State::kHalfOpen && !trial_.load(std::memory_order_acquire));
  }
  Admission try_admit(std::int64_t now_ms) {
    const State s = state(now_ms);
    if (s == State::kClosed) return Admission::kNormal;
    if (s == State::kOpen || trial_.exchange(true, std::memory_order_acq_rel)) return Admission::kRefused;
    return Admission::kTrial;
  }
  void record_success(Admission admission) {
    failures_.store(0, std::memory_order_relaxed);
    if (admission != Admission::kTrial && admission != Admission::kLastResort) return;
    open_until_ms_.store(0, std::memory_order_release);
    if (admission == Admission::kTrial) trial_.store(false, std::memory_order_release);
  }
  // A request that began before the breaker opened neither closes it nor keeps it open longer.
  void record_failure(Admission admission, std::int64_t now_ms) {
    if (admission == Admission::kTrial) {
      open_until_ms_.store(now_ms + open_ms_, std::memory_order_release);
      trial_.store(false, std::memory_order_release);
      return;
    }
    const unsigned consecutive = failures_.fetch_add(1, std::memory_order_relaxed) + 1;
    if (consecutive == 1) first_failure_ms_.store(now_ms, std::memory_order_relaxed);
    if (consecutive < limit_ || now_ms - first_failure_ms_.load(std::memory_order_relaxed) < span_ms_) return;
    std::int64_t closed = 0;
    if (open_until_ms_.compare_exchange_strong(closed, now_ms + open_ms_, std::memory_order_acq_rel)) {
      failures_.store(0, std::memory_order_relaxed);
    }
  }
  // The client left before the outcome was known.
  void record_abandoned(Admission admission) {
    if (admission == Admission::kTrial) trial_.store(false, std::memory_order_release);
  }

 private:
  const unsigned limit_;
  const std::int64_t span_ms_;
  const std::int64_t open_ms_;
  std::atomic<unsigned> failures_{0};              // in a row
  std::atomic<std::int64_t> first_failure_ms_{0};  // when the first of them came
  std::atomic<std::int64_t> open_until_ms_{0};     // 0: closed
  std::atomic<bool> trial_{false};
};

}  // namespace meridian
