#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/verdicts/leader_verdict_filter.h"
#include "lib/verdicts/local_health_verdicts.h"
#include "lib/verdicts/silent_region_fallback.h"

namespace meridian::verdicts {

// The verdicts that an edge follows while it hears no leader. Routers and DNS providers ask only the edges,
// so these count votes as name servers do. The caller supplies monotonic time.
class EdgeVerdicts {
 public:
  // A shorter silence is a reconnection.
  static constexpr std::int64_t kTakeOverMs = 3000;
  // A control node that returns needs up to this long for verdicts of its own.
  static constexpr std::int64_t kHandBackMs = 30'000;
  // After this silence, which outlasts an election, the region may have recovered unknown to the edge.
  static constexpr std::int64_t kStaleMs = 60'000;

  struct Evidence {
    std::vector<wire::RegionHealthVerdict> leaders = {};  // the last that the edge has received
    bool hears_leader = false;
    // The edge's own report, and then those in the answers to its probes. Never empty.
    std::vector<ObserverReport> reports = {};
    bool has_own_fault = false;  // the edge finds itself isolated or closed
    std::int64_t probe_interval_ms = 1000;
  };
  // Returns the verdicts in force, or nullopt if those are the leader's. Call at least once a second.
  std::optional<std::vector<wire::RegionHealthVerdict>> update(const Evidence& evidence, std::int64_t now_ms);

 private:
  void count_votes(const Evidence& evidence, std::int64_t now_ms);

  LeaderVerdictFilter leader_;
  LocalHealthVerdicts own_;
  SilentRegionFallback fallback_;
  std::optional<std::int64_t> heard_ms_;
  std::int64_t deciding_until_ms_ = INT64_MIN;
};

}  // namespace meridian::verdicts
