#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "lib/health/observers.h"
#include "lib/wire/verdict.h"
#include "tests/health/simulated/failover/troubles.h"
#include "tests/health/simulated/watching.h"
#include "tests/sim/dice.h"

namespace meridian::failover {

// An edge or a name server as it watches regions. Only the probes are imitated.
class Observer {
 public:
  // A name server says nothing of a region that has never answered it.
  enum class Kind : std::uint8_t { kEdge, kNameServer };
  Observer(health::HealthObserverCandidate self, Kind kind, sim::Dice& dice)
      : self_(std::move(self)), kind_(kind), dice_(dice) {}

  const health::HealthObserverCandidate& self() const { return self_; }
  // Begins anew, and knows nothing.
  void watch(std::span<const std::string> regions, std::int64_t now_ms);
  // Returns whether it has changed its mind about any region.
  bool step(const Troubles& troubles, std::int64_t now_ms);
  std::vector<wire::HealthObservation> saw() const;

 private:
  health::ProbeResult probe(const std::string& region, const Troubles& troubles);

  const health::HealthObserverCandidate self_;
  const Kind kind_;
  const health::HealthCheckRules rules_;
  sim::Dice& dice_;
  std::vector<health::Watching> targets_;
};

}  // namespace meridian::failover
