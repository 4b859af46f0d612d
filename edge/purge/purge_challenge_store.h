#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

#include "lib/base/mutex.h"

namespace meridian::edge {

// Decides which clients may ask whether a cached response predates a purge. A purge can carry a challenge:
// the SHA-256 of a secret that the purging client chose (wire::Purge). A client is authorized if it presents
// the secret of a recent purge. Thread-safe.
class PurgeChallengeStore {
 public:
  // Number of recent purge challenges retained. A few suffice, because a client verifies its purge within
  // moments.
  static constexpr std::size_t kMaxChallenges = 256;

  // Remembers a purge's challenge, the SHA-256 of its client's secret. A duplicate keeps its position in the
  // eviction order.
  void add(std::string_view challenge) EXCLUDES(mutex_);
  bool is_valid_verifier(std::string_view verifier) const EXCLUDES(mutex_);

 private:
  // Guards the challenges of the newest purges. Held while one is added or compared. Lock order: after
  // PurgeIndex's writer lock.
  mutable Mutex mutex_;
  std::deque<std::string> newest_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
