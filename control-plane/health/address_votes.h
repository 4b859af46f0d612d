#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "control-plane/health/observer_report.h"
#include "lib/wire/verdict.h"

namespace meridian::control {

// A probe result for one region, together with the observer that reported it.
struct ProbeResultWithObserver {
  const ObserverReport* report;
  const wire::HealthObservation* observation;
};

// The outcome of the vote on the individual addresses of one region.
struct AddressVoteResult {
  std::vector<wire::AddressFault> faults;  // sorted by site and address
  std::vector<std::string> undecided;      // addresses for which no observer has a probe result; sorted
};

// Decides by vote which addresses of one region are faulty. `others` holds probe results from other regions,
// and `own` those from the region itself.
//
// - Each region has one vote, decided by the majority of its observers that probed the address.
// - An address is faulty if a majority of those votes say so.
// - `own` counts only if no other region votes, as in a single-region fleet.
//
// Returns nullopt if no observer reaches the region.
std::optional<AddressVoteResult> count_address_votes(std::span<const ProbeResultWithObserver> others,
                                                     std::span<const ProbeResultWithObserver> own);

// Sorts faults by site and address, and keeps only the worst fault for each pair.
void sort_and_dedup_faults(std::vector<wire::AddressFault>& faults);

}  // namespace meridian::control
