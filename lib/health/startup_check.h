#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>

#include "lib/health/mind.h"
#include "lib/wire/verdict.h"

namespace meridian::health {

// Covers the time between the start of a name server and its first verdicts, which take several probe
// timeouts for a region that drops packets. Until then the node leaves out the regions that have answered
// neither it nor a neighbour. Pure; the caller gives the time, by a monotonic clock.
class StartupCheck {
 public:
  // The longest delay of a node's first DNS answer.
  static constexpr std::int64_t kMaxWaitMs = 2000;

  // A check that has nothing to wait for.
  StartupCheck() = default;
  StartupCheck(std::set<std::string> regions, const HealthCheckRules& rules, std::int64_t now_ms);

  // Takes the current observations of this node and its neighbours, and the verdicts in force.
  void update(std::span<const wire::Observation> observations, std::span<const wire::Verdict> verdicts,
              std::int64_t now_ms);

  // Whether the node may begin to answer.
  bool may_answer_queries() const { return may_answer_; }
  // The regions to treat as dead for now. Empty while no region has answered, as the fault may be local.
  std::set<std::string> excluded_regions() const { return has_answer_ ? pending_ : std::set<std::string>(); }

 private:
  std::set<std::string> pending_;
  std::int64_t answer_at_ms_ = 0;
  std::int64_t end_at_ms_ = 0;
  bool has_answer_ = false;
  bool may_answer_ = true;
};

}  // namespace meridian::health
