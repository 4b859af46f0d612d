#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "lib/wire/verdict.h"

namespace meridian::control {

// IP addresses, keyed by region name.
using RegionAddresses = std::map<std::string, std::vector<std::string>>;

// Normally the leader decides which addresses are faulty, from the edges' probes of other regions. This
// function substitutes the name servers' own findings in two cases where that is unreliable:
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
