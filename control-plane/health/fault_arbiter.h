#pragma once

#include <map>
#include <span>
#include <string>
#include <vector>

#include "lib/wire/verdict.h"

namespace meridian::control {

using RegionAddresses = std::map<std::string, std::vector<std::string>>;  // IP addresses, by region

// Replaces the leader's address faults by those of the name servers, in the two cases in which the votes of
// edges cannot be right:
//
// - Only one region lives. No edge observes it, so the leader's faults never change.
// - No living region has an address of some family left. Two regions accuse each other when one of them loses
//   that family in both directions.
//
// `in_force` is the result of OwnVerdicts::with(), and `own` that of OwnVerdicts::all(). Pure.
void prefer_local_address_faults(std::vector<wire::Verdict>& in_force, std::span<const wire::Verdict> own,
                                 const RegionAddresses& regions);

}  // namespace meridian::control
