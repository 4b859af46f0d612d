#pragma once

#include <cstdint>

#include "edge/purge/purge_index.h"
#include "lib/base/mutex.h"

namespace meridian::edge {

// Purges of an edge without `control`, whose cache does not outlive the process. They take effect at once, on
// this edge only, and are not persisted. Thread-safe.
class LocalPurgeApplier {
 public:
  explicit LocalPurgeApplier(PurgeIndex& index) : index_(index) {}
  // Applies the purge and returns its sequence number. Rejects it and returns 0 while a second edge process
  // is running, as during an upgrade, because that process would miss the purge.
  std::uint64_t try_apply_purge(const wire::Purge& purge, std::int64_t time_s) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (has_other_process_) return 0;
    const std::uint64_t seq = index_.applied_seq() + 1;
    index_.apply(seq, purge, time_s);
    index_.set_applied_seq(seq);
    return seq;
  }
  // Sets whether a second process of this edge may be serving, as during an upgrade. While that is so, every
  // cached response is revalidated before use, because this process does not see the other's purges.
  void set_other_process_running(bool on) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    has_other_process_ = on;
    index_.set_has_missing_purges(on);
  }

 private:
  PurgeIndex& index_;
  // Serializes purges, so that each gets its own sequence number, and guards `has_other_process_`. Held while
  // one purge is applied. Lock order: before PurgeIndex's writer lock.
  Mutex mutex_;
  bool has_other_process_ GUARDED_BY(mutex_) = false;
};

}  // namespace meridian::edge
