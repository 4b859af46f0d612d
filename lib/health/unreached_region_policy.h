#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "lib/wire/verdict.h"

namespace meridian::health {

// Decides whether a name server votes on a region that has not responded to it since startup. Such a region
// is either dead or firewalled. The node assumes that it is dead if the node reaches another region and no
// neighbour reaches this one. Does no I/O; the caller passes monotonic time.
class UnreachedRegionPolicy {
 public:
  // A region counts as firewalled if a neighbour reaches it for this long while this node does not.
  static constexpr std::int64_t kFirewallMs = 10'000;

  // Sets the regions that this node should be able to reach. The node abstains on other unreached regions.
  void set_expected_regions(std::set<std::string> regions) { expected_ = std::move(regions); }

  // Returns the health observations to report: all in `reached`, plus those in `unreached` whose region this
  // node assumes to be dead. `neighbours` holds the current observations of all neighbouring nodes.
  std::vector<wire::HealthObservation> observations_to_report(
      std::vector<wire::HealthObservation> reached, std::span<const wire::HealthObservation> unreached,
      std::span<const wire::HealthObservation> neighbours, std::int64_t now_ms);

 private:
  std::set<std::string> expected_;
  std::map<std::string, std::int64_t> disputed_since_ms_;
  std::set<std::string> firewalled_;
};

}  // namespace meridian::health
