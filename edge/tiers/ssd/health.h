#pragma once

#include <atomic>
#include <cstdint>
#include <string>

#include "lib/base/clock.h"
#include "lib/base/mutex.h"

namespace meridian::ssd {

// Counts events of the tier since it was opened. Any thread.
struct Counters {
  using Count = std::atomic<std::uint64_t>;
  Count hits{0}, misses{0}, chunk_hits{0}, chunk_misses{0};
  Count inserts{0}, evictions{0};
  Count refused_by_policy{0}, refused_too_large{0}, shed_writes{0};
  Count shed_reads{0}, slow_reads{0}, read_errors{0};
  Count queued_reads{0}, stalled_reads{0};  // reads that waited for room, and reads that waited too long
  Count bad_records{0};                     // records with a wrong checksum, key or place
  Count dead_records{0};                    // records that had been invalidated
  Count write_errors{0}, sync_errors{0};
  Count put_bytes{0};      // bodies, heads and keys accepted for storage
  Count written_bytes{0};  // written to the disk in total
  Count read_bytes{0};     // from the disk
  Count reinserted{0}, reinserted_bytes{0};
  Count segments_cleaned{0}, segments_swept{0}, segments_distrusted{0};
};

inline void count(Counters::Count& counter, std::uint64_t by = 1) {
  counter.fetch_add(by, std::memory_order_relaxed);
}

// Tracks whether the disk works. After a few failures in a row the tier stops using the disk and tries again
// from time to time. If a write does not complete, the disk gets no further writes until it does. Any thread.
class Health {
 public:
  enum class State : std::uint8_t { kOk, kReadOnly, kOff };
  static constexpr unsigned kMostWriteFailures = 3;  // in a row, then: read-only
  static constexpr unsigned kMostReadFailures = 16;  // in a row, then: off
  static constexpr std::int64_t kRetryMs = 10'000;

  // `patience_ms`: how long one write may take before the disk counts as hanging.
  Health(const Clock& clock, std::int64_t patience_ms) : clock_(clock), patience_ms_(patience_ms) {}
  // Returns false while the disk counts as failed. After kRetryMs one attempt is allowed.
  bool may_read() { return may(reads_, kMostReadFailures); }
  bool may_write() {
    return !never_write_.load(std::memory_order_relaxed) && !is_handed_over() &&
           may(writes_, kMostWriteFailures);
  }
  void read_ended(int error) { ended(reads_, kMostReadFailures, error, "read"); }
  void write_ended(int error) { ended(writes_, kMostWriteFailures, error, "write"); }
  // Call these around each write and sync of the log's thread, the only one that writes.
  void disk_is_asked() { asked_ms_.store(clock_.mono_ms(), std::memory_order_relaxed); }
  void disk_has_answered() { asked_ms_.store(kNotAsked, std::memory_order_relaxed); }
  // Disables writing permanently.
  void forbid_writes(const std::string& reason) EXCLUDES(mutex_);
  // While this is set, another process writes the file.
  void set_handed_over(bool on) { handed_over_.store(on, std::memory_order_release); }
  bool is_handed_over() const { return handed_over_.load(std::memory_order_acquire); }

  State state() const;
  // Whether writes fail. A write that hangs may still succeed.
  bool writes_fail() const;
  // A description of the problem; empty while the disk works.
  std::string reason() const EXCLUDES(mutex_);

 private:
  struct Line {
    std::atomic<unsigned> failures{0};
    std::atomic<std::int64_t> failed_ms{0};
  };
  bool may(Line& line, unsigned most);
  void ended(Line& line, unsigned most, int error, const char* what) EXCLUDES(mutex_);

  bool writes_hang() const;
  static constexpr std::int64_t kNotAsked = -1;

  const Clock& clock_;
  const std::int64_t patience_ms_;
  std::atomic<std::int64_t> asked_ms_{kNotAsked};
  Line reads_;
  Line writes_;
  std::atomic<bool> never_write_{false};
  std::atomic<bool> handed_over_{false};
  // Guards the sentence that says why the disk is not used. Held while it is copied.
  mutable Mutex mutex_;
  std::string reason_ GUARDED_BY(mutex_);
};

}  // namespace meridian::ssd
