#pragma once

#include <cstdint>

#include "edge/purge/purge_index.h"
#include "lib/base/mutex.h"

namespace meridian::edge {

// Purges of an edge without `control`, whose stored responses all end with the process. They take effect at
// once, at this edge alone, and are not saved. Any thread.
class LocalPurges {
 public:
  explicit LocalPurges(PurgeIndex& index) : index_(index) {}
  // Returns its number; 0: it is not taken, as another process of this edge would not know of it.
  std::uint64_t apply(const wire::Purge& purge, std::int64_t time_s) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    if (has_other_process_) return 0;
    const std::uint64_t seq = index_.applied_seq() + 1;
    index_.apply(seq, purge, time_s);
    index_.set_applied_seq(seq);
    return seq;
  }
  // Whether another process of this edge may serve as well. That process's purges are not known here, so
  // every stored response is revalidated before use.
  void set_other_process_running(bool on) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    has_other_process_ = on;
    index_.set_purges_missing(on);
  }

 private:
  PurgeIndex& index_;
  // Guards the number of the next purge at an edge without `control`. Held while one purge is applied.
  // Taken before the writers' lock of the index.
  Mutex mutex_;
  bool has_other_process_ GUARDED_BY(mutex_) = false;
};

}  // namespace meridian::edge
