#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "control-plane/health/observer_report.h"
#include "lib/wire/verdict.h"

namespace meridian::control {

// A probe result for one region, together with the observer that reported it.
struct AttributedObservation {
  const ObserverReport* report;
  const wire::HealthObservation* observation;
};

// The outcome of the vote on the individual addresses of one region.
struct AddressVoteResult {
  std::vector<wire::AddressFault> faults;  // sorted by site and address
  std::vector<std::string> undecided;      // addresses on which every observer abstains; sorted
};

// Counts the votes on individual addresses. Each region has one vote, decided by the majority of its
// observers that probed the address, and a fault needs a majority of those votes. The region's own observers
// vote only if no others do, as in a single-region fleet. Returns nullopt if no observer reaches the region.
std::optional<AddressVoteResult> count_address_votes(std::span<const AttributedObservation> others,
                                                     std::span<const AttributedObservation> own);

// Sorts faults by site and address, and keeps only the worst fault for each pair.
void sort_and_dedup_faults(std::vector<wire::AddressFault>& faults);

}  // namespace meridian::control
