#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "lib/base/mutex.h"

namespace meridian::stats {

// An OpenMetrics exemplar: one traced request that was counted in a histogram bucket.
struct Exemplar {
  std::string trace_id = {};
  std::int64_t value = 0;  // the observed sample, in the same unit as the bucket bounds
  std::int64_t wall_ms = 0;
};
// The latest exemplar of each histogram bucket, keyed by the bucket's index in ThreadCounters.
using ExemplarsByCell = std::map<std::size_t, Exemplar>;

// The exemplars of one thread. Only that thread adds them, at most a few per second; any thread may read them
// during a scrape.
class Exemplars {
 public:
  void set_bucket_exemplar(std::size_t cell, Exemplar exemplar) EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    latest_.insert_or_assign(cell, std::move(exemplar));
  }
  // Merges the exemplars into `to`, keeping the newer exemplar for each bucket.
  void merge_into(ExemplarsByCell& to) const EXCLUDES(mutex_) {
    MutexLock lock(mutex_);
    for (const auto& [cell, exemplar] : latest_) {
      Exemplar& known = to[cell];
      if (exemplar.wall_ms > known.wall_ms) known = exemplar;
    }
  }

 private:
  // Guards the exemplars. Held during an insertion and while they are copied for a scrape.
  mutable Mutex mutex_;
  ExemplarsByCell latest_ GUARDED_BY(mutex_);
};

}  // namespace meridian::stats
