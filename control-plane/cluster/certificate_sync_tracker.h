#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "control-plane/log/cluster_state.h"
#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::control {

// Tracks how far each edge has read the certificate stream. Edges report their progress to every control node
// while the fleet configuration has an `acme` section. The state is kept in memory only. All `now_ms`
// parameters are monotonic time. Not thread-safe.
class CertificateSyncTracker {
 public:
  // Within this time of starting, a control node has received a report from every subscribed edge.
  static constexpr std::int64_t kSettleMs = 10'000;

  explicit CertificateSyncTracker(std::int64_t now_ms) : settled_ms_(now_ms + kSettleMs) {}

  // Records an edge's progress report. `progress` is a JSON object with "era", "revision", "thumbprint",
  // "waits_for" and "again_ms".
  [[nodiscard]] Result<void> record_progress(const std::string& edge, const wire::Json& progress,
                                             const ClusterState& state, std::int64_t now_ms);
  // Returns true if all edges have the ACME account thumbprint and, unless `revision` is 0, the certificate
  // records up to that revision. Ignores edges that have stopped reporting.
  bool are_all_edges_synced(const ClusterState& state, std::uint64_t revision, std::int64_t now_ms) const;
  // Returns the reason that an edge has reported for not being able to request ACME certificates yet. Returns
  // an empty string if no edge reports one.
  std::string acme_requests_blocked_reason(std::int64_t now_ms) const;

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
