#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/mutex.h"

namespace meridian::ssd {

// Event counters of the SSD tier since it was opened. Thread-safe.
struct SsdCounters {
  using Count = std::atomic<std::uint64_t>;
  Count hits{0}, misses{0}, chunk_hits{0}, chunk_misses{0};
  Count inserts{0}, evictions{0};
  Count refused_by_policy{0}, refused_too_large{0}, shed_writes{0};
  Count shed_reads{0}, slow_reads{0}, read_errors{0};
  Count queued_reads{0}, stalled_reads{0};  // reads that had to queue, and reads that queued too long
  Count bad_records{0};                     // records with a wrong checksum, key or offset
  Count dead_records{0};                    // number of records found to be purged or invalidated
  Count write_errors{0}, sync_errors{0};
  Count put_bytes{0};      // total size of the keys, heads and bodies accepted for storage
  Count written_bytes{0};  // total bytes written to disk
  Count read_bytes{0};     // total bytes read from disk
  Count reinserted{0}, reinserted_bytes{0};
  Count segments_cleaned{0}, segments_swept{0}, segments_distrusted{0};
};

inline void increment_counter(SsdCounters::Count& counter, std::uint64_t by = 1) {
  counter.fetch_add(by, std::memory_order_relaxed);
}

// Tracks disk failures and stalls. After several consecutive failures the tier stops using the disk and
// retries periodically. While a write is stalled, no further writes are issued. Thread-safe.
class DiskHealth {
 public:
  enum class State : std::uint8_t { kOk, kReadOnly, kOff };
  static constexpr unsigned kMaxWriteFailures = 3;  // consecutive failures before the tier becomes read-only
  static constexpr unsigned kMaxReadFailures = 16;  // consecutive failures before the tier is disabled
  static constexpr std::int64_t kRetryMs = 10'000;

  // `stall_timeout_ms` is how long one write may take before the disk counts as stalled.
  DiskHealth(const Clock& clock, std::int64_t stall_timeout_ms)
      : clock_(clock), stall_timeout_ms_(stall_timeout_ms) {}
  // Returns false while the disk is considered failed, except for one probe every kRetryMs.
  bool may_read() { return may_attempt_io(reads_, kMaxReadFailures); }
  bool may_write() {
    return !never_write_.load(std::memory_order_relaxed) && !is_handed_over() &&
           may_attempt_io(writes_, kMaxWriteFailures);
  }
  void record_read_result(int error) { record_result(reads_, kMaxReadFailures, error, "read"); }
  void record_write_result(int error) { record_result(writes_, kMaxWriteFailures, error, "write"); }
  // Call on_write_started() before and on_write_finished() after each write or sync, to detect stalls. Only
  // the SSD log's writer thread calls them.
  void on_write_started() { write_started_ms_.store(clock_.mono_ms(), std::memory_order_relaxed); }
  void on_write_finished() { write_started_ms_.store(kNoWritePending, std::memory_order_relaxed); }
  // Disables writing permanently.
  void forbid_writes(const std::string& reason) EXCLUDES(mutex_);
  // Sets whether another process has taken over writing the file.
  void set_handed_over(bool on) { handed_over_.store(on, std::memory_order_release); }
  bool is_handed_over() const { return handed_over_.load(std::memory_order_acquire); }

  State state() const;
  // Returns true if writes are failing or disabled. A stalled write does not count, as it may still succeed.
  bool are_writes_failing() const;
  // Returns a description of the disk problem, or an empty string if the disk is healthy.
  std::string failure_reason() const EXCLUDES(mutex_);

 private:
  struct FailureStreak {
    std::atomic<unsigned> failures{0};
    std::atomic<std::int64_t> failed_ms{0};
  };
  bool may_attempt_io(FailureStreak& streak, unsigned max_failures);
  void record_result(FailureStreak& streak, unsigned max_failures, int error, const char* what)
      EXCLUDES(mutex_);

  bool is_write_stalled() const;
  static constexpr std::int64_t kNoWritePending = -1;

  const Clock& clock_;
  const std::int64_t stall_timeout_ms_;
  std::atomic<std::int64_t> write_started_ms_{kNoWritePending};
  FailureStreak reads_;
  FailureStreak writes_;
  std::atomic<bool> never_write_{false};
  std::atomic<bool> handed_over_{false};
  // Guards `failure_reason_`. Held while it is copied.
  mutable Mutex mutex_;
  std::string failure_reason_ GUARDED_BY(mutex_);
};

}  // namespace meridian::ssd
