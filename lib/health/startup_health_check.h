#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>

#include "lib/health/probe_state.h"
#include "lib/wire/verdict.h"

namespace meridian::health {

// Keeps a newly started name server from directing clients to dead regions before the first health verdicts
// arrive, which can take several probe timeouts. Until then, it excludes the regions that have responded
// neither to this node nor to a neighbour. Does no I/O; the caller passes monotonic time.
class StartupHealthCheck {
 public:
  // Maximum time after startup for which the name server delays answering queries.
  static constexpr std::int64_t kMaxWaitMs = 2000;

  // Constructs a check that is already complete.
  StartupHealthCheck() = default;
  StartupHealthCheck(std::set<std::string> regions, const HealthCheckRules& rules, std::int64_t now_ms);

  // Applies the current observations of this node and its neighbours, and the current verdicts.
  void apply_health_results(std::span<const wire::HealthObservation> observations,
                            std::span<const wire::RegionHealthVerdict> verdicts, std::int64_t now_ms);

  // Returns true once the node may answer DNS queries.
  bool may_answer_queries() const { return may_answer_; }
  // Returns the regions that have not responded yet, to be treated as dead. Returns none until at least one
  // region has responded, because this node's own network may be at fault.
  std::set<std::string> excluded_regions() const { return has_answer_ ? pending_ : std::set<std::string>(); }

 private:
  std::set<std::string> pending_;
  std::int64_t answer_at_ms_ = 0;
  std::int64_t end_at_ms_ = 0;
  bool has_answer_ = false;
  bool may_answer_ = true;
};

}  // namespace meridian::health
