#include "edge/purge/purge_challenge_store.h"

#include <algorithm>

#include "lib/base/digest.h"

namespace meridian::edge {

void PurgeChallengeStore::add(std::string_view challenge) {
  if (challenge.empty()) return;
  MutexLock lock(mutex_);
  if (std::find(newest_.begin(), newest_.end(), challenge) != newest_.end()) return;
  if (newest_.size() == kMaxChallenges) newest_.pop_front();
  newest_.emplace_back(challenge);
}

bool PurgeChallengeStore::is_valid_verifier(std::string_view verifier) const {
  const std::string digest = sha256_hex(verifier);
  MutexLock lock(mutex_);
  return std::find(newest_.begin(), newest_.end(), digest) != newest_.end();
}

}  // namespace meridian::edge
