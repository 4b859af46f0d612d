#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "lib/wire/verdict.h"

namespace meridian::control {

// IP addresses, keyed by region name.
using RegionAddresses = std::map<std::string, std::vector<std::string>>;

// Replaces the leader's address faults with those found by the name servers, in the two cases where the
// edges' votes are unreliable:
//
// - Only one region is alive. No edge probes it, so the leader's faults never change.
// - No live region has an IPv4 address left, or none has an IPv6 address. A region that loses an
//   address family reports the others as faulty too.
//
// `effective` is the result of LocalHealthVerdicts::merge_with_leader_verdicts(), and `own` that of
// LocalHealthVerdicts::local_verdicts().
void prefer_local_address_faults(std::vector<wire::Verdict>& effective, std::span<const wire::Verdict> own,
                                 const RegionAddresses& regions);

}  // namespace meridian::control
