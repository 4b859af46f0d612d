#include "edge/tiers/ssd/health.h"

#include <cstring>

namespace meridian::ssd {

bool DiskHealth::may_attempt_io(FailureStreak& streak, unsigned max_failures) {
  if (streak.failures.load(std::memory_order_relaxed) < max_failures) return true;
  const std::int64_t now_ms = clock_.mono_ms();
  std::int64_t failed_ms = streak.failed_ms.load(std::memory_order_relaxed);
  // Let only one caller probe the disk; its result decides for the others.
  return now_ms - failed_ms >= kRetryMs &&
         streak.failed_ms.compare_exchange_strong(failed_ms, now_ms, std::memory_order_relaxed);
}

void DiskHealth::record_result(FailureStreak& streak, unsigned max_failures, int error, const char* what) {
  if (error == 0) {
    if (streak.failures.load(std::memory_order_relaxed) != 0)
      streak.failures.store(0, std::memory_order_relaxed);
    return;
  }
  streak.failed_ms.store(clock_.mono_ms(), std::memory_order_relaxed);
  const unsigned failures = streak.failures.fetch_add(1, std::memory_order_relaxed) + 1;
  if (failures < max_failures) return;
  MutexLock lock(mutex_);
  failure_reason_ = std::string("the disk failed to ") + what + ": " + std::strerror(error);
}

void DiskHealth::forbid_writes(const std::string& reason) {
  never_write_.store(true, std::memory_order_relaxed);
  MutexLock lock(mutex_);
  failure_reason_ = reason;
}

bool DiskHealth::are_writes_failing() const {
  return never_write_.load(std::memory_order_relaxed) || is_handed_over() ||
         writes_.failures.load(std::memory_order_relaxed) >= kMaxWriteFailures;
}

bool DiskHealth::is_write_stalled() const {
  const std::int64_t asked_ms = write_started_ms_.load(std::memory_order_relaxed);
  return asked_ms != kNoWritePending && clock_.mono_ms() - asked_ms >= stall_timeout_ms_;
}

DiskHealth::State DiskHealth::state() const {
  if (reads_.failures.load(std::memory_order_relaxed) >= kMaxReadFailures) return State::kOff;
  return are_writes_failing() || is_write_stalled() ? State::kReadOnly : State::kOk;
}

std::string DiskHealth::failure_reason() const {
  const State now = state();
  if (now == State::kOk) return {};
  if (is_handed_over()) return "the new process writes to the file";
  if (now == State::kReadOnly && !are_writes_failing()) return "writes to the disk do not complete";
  MutexLock lock(mutex_);
  return failure_reason_;
}

}  // namespace meridian::ssd
