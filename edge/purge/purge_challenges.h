#pragma once

#include <cstddef>
#include <deque>
#include <string>
#include <string_view>

#include "lib/base/mutex.h"

namespace meridian::edge {

// Decides which clients may learn whether a response is older than a purge: those that send the secret behind
// the challenge of one of the newest purges with a challenge (wire::Purge). Any thread.
class PurgeChallenges {
 public:
  // A verification follows its purge within moments.
  static constexpr std::size_t kMax = 256;

  // A known challenge keeps its place.
  void add(std::string_view challenge) EXCLUDES(mutex_);
  bool accepts_verifier(std::string_view verifier) const EXCLUDES(mutex_);

 private:
  // Guards the challenges of the newest purges. Held while one is added or compared. Taken after the
  // writers' lock of the index.
  mutable Mutex mutex_;
  std::deque<std::string> newest_ GUARDED_BY(mutex_);
};

}  // namespace meridian::edge
