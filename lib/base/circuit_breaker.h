#pragma once

#include <atomic>
#include <cstdint>

namespace meridian {

// A circuit breaker that keeps requests away from a failing server. Thread-safe and lock-free.
//
// The breaker opens after `failures` consecutive failures that span at least `span_ms`. The minimum span
// keeps a brief glitch, such as a process restart that fails many concurrent requests, from counting as an
// outage.
//
// After `open_ms`, one trial request is admitted (half-open). Its success closes the breaker, and its failure
// reopens it.
class CircuitBreaker {
 public:
  enum class State : std::uint8_t { kClosed, kOpen, kHalfOpen };
  // How a request was admitted. Report its outcome with record_success(), record_failure() or
  // record_abandoned(). kLastResort means that try_admit() refused the request, but the caller sends it
  // anyway because there is no other server.
  enum class Admission : std::uint8_t { kRefused, kNormal, kTrial, kLastResort };

  CircuitBreaker(unsigned failures, std::int64_t span_ms, std::int64_t open_ms)
      : limit_(failures), span_ms_(span_ms), open_ms_(open_ms) {}

  State state(std::int64_t now_ms) const {
    const std::int64_t until = open_until_ms_.load(std::memory_order_acquire);
    if (until == 0) return State::kClosed;
    return now_ms < until ? State::kOpen : State::kHalfOpen;
  }
  // Returns true if try_admit() could admit a request now.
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
  // Records a failure. A request that started before the breaker opened does not extend the open period.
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
  // Records that the client disconnected before the outcome was known.
  void record_abandoned(Admission admission) {
    if (admission == Admission::kTrial) trial_.store(false, std::memory_order_release);
  }

 private:
  const unsigned limit_;
  const std::int64_t span_ms_;
  const std::int64_t open_ms_;
  std::atomic<unsigned> failures_{0};              // consecutive failures
  std::atomic<std::int64_t> first_failure_ms_{0};  // time of the first of the consecutive failures
  std::atomic<std::int64_t> open_until_ms_{0};     // end of the open period; 0 while the breaker is closed
  std::atomic<bool> trial_{false};
};

}  // namespace meridian
