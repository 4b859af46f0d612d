#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "lib/wire/verdict.h"

namespace meridian::health {

// Decides whether a name server votes on a region that has not answered it since its start. Such a region is
// either dead or behind a firewall. The node assumes that it is dead if the node reaches another region and
// no neighbour reaches this one. Pure; the caller gives the time, by a monotonic clock.
class UnreachedRegions {
 public:
  // A neighbour that reaches a region for this long while this node does not indicates a firewall.
  static constexpr std::int64_t kFirewallMs = 10'000;

  // Sets the regions that this node should be able to reach. The node abstains on other unreached regions.
  void set_expected_regions(std::set<std::string> regions) { expected_ = std::move(regions); }

  // Returns the observations to report: all of `reached`, and those of `unreached` on which the node votes.
  // `neighbours` has the current observations of all neighbours.
  std::vector<wire::Observation> select_observations(std::vector<wire::Observation> reached,
                                                     std::span<const wire::Observation> unreached,
                                                     std::span<const wire::Observation> neighbours,
                                                     std::int64_t now_ms);

 private:
  std::set<std::string> expected_;
  std::map<std::string, std::int64_t> disputed_since_ms_;
  std::set<std::string> firewalled_;
};

}  // namespace meridian::health
