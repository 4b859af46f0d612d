#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "lib/wire/verdict.h"

namespace meridian::control {

// IP addresses, keyed by region name.
using RegionAddresses = std::map<std::string, std::vector<std::string>>;

// Replaces the leader's address faults in `effective` with the name servers' own. The leader's come from
// edges that probe other regions, and are replaced only in two cases where they are unreliable:
//
// - Only one region is alive. No other region's edges probe it, so the leader's findings never change.
// - All IPv4 addresses, or all IPv6 addresses, of the live regions are marked faulty. The cause may be one
//   region that has lost that address family, so that all its probes over that family fail.
//
// `effective` is the result of LocalHealthVerdicts::merge_with_leader_verdicts(), and `own` that of
// LocalHealthVerdicts::local_verdicts().
void prefer_local_address_faults(std::vector<wire::RegionHealthVerdict>& effective,
                                 std::span<const wire::RegionHealthVerdict> own,
                                 const RegionAddresses& regions);

}  // namespace meridian::control
