#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "control-plane/log/state.h"
#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::control {

// The progress of the edges that follow the stream of certificates. They report it to every node, while the
// fleet's document has `acme`. In memory only; `now_ms` is a steady clock. On one thread.
class CertificateSyncTracker {
 public:
  // A node that has run for this long has reports from all such edges.
  static constexpr std::int64_t kSettleMs = 10'000;

  explicit CertificateSyncTracker(std::int64_t now_ms) : settled_ms_(now_ms + kSettleMs) {}

  // `said`: {"era", "revision", "thumbprint", "waits_for", "again_ms"}.
  [[nodiscard]] Result<void> record_progress(const std::string& edge, const wire::Json& progress,
                                             const ClusterState& state, std::int64_t now_ms);
  // Whether all of them have the account's thumbprint, and the records up to `revision` unless that is 0.
  // Edges that have fallen silent do not count.
  bool all_edges_synced(const ClusterState& state, std::uint64_t revision, std::int64_t now_ms) const;
  // Why some edge asks for no certificate yet, as a sentence; empty: none says so.
  std::string blocking_reason(std::int64_t now_ms) const;

 private:
  struct Follower {
    std::uint64_t era = 0;
    std::uint64_t revision = 0;
    std::string thumbprint;
    std::string waits_for;
    std::int64_t silent_ms = 0;
  };
  const std::int64_t settled_ms_;
  std::map<std::string, Follower, std::less<>> followers_;
};

}  // namespace meridian::control
