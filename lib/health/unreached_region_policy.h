#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "lib/wire/verdict.h"

namespace meridian::health {

// Decides whether a name server reports a region as dead when the region has not answered its probes since
// startup. The region may be dead, or merely firewalled from this node. It is reported only if both of these
// hold:
// - this node gets responses from another region;
// - no neighbouring node gets responses from the silent region.
// Does no I/O; the caller passes monotonic time.
class UnreachedRegionReportFilter {
 public:
  // A region counts as firewalled if a neighbour reaches it for this long while this node does not.
  static constexpr std::int64_t kFirewallMs = 10'000;

  // Sets the regions that this node should be able to reach. Any other region that has never responded is
  // left out of its health reports.
  void set_expected_regions(std::set<std::string> regions) { expected_ = std::move(regions); }

  // Returns the health observations that this node should report. `reached` holds its results for regions
  // that have responded since startup; all are returned. `unreached` holds its results for the other regions;
  // one is returned only if the region is assumed dead. `neighbours` holds the current observations of all
  // neighbouring nodes.
  std::vector<wire::HealthObservation> observations_to_report(
      std::vector<wire::HealthObservation> reached, std::span<const wire::HealthObservation> unreached,
      std::span<const wire::HealthObservation> neighbours, std::int64_t now_ms);

 private:
  std::set<std::string> expected_;
  std::map<std::string, std::int64_t> disputed_since_ms_;
  std::set<std::string> firewalled_;
};

}  // namespace meridian::health
