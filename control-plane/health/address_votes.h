#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "control-plane/health/witness.h"
#include "lib/wire/verdict.h"

namespace meridian::control {

// One observer's observation of one region.
struct AttributedObservation {
  const ObserverReport* report;
  const wire::Observation* observation;
};

// The votes on the addresses of one region.
struct AddressVoteResult {
  std::vector<wire::AddressFault> faults;  // sorted by site and address
  std::vector<std::string> undecided;      // addresses on which every observer abstains; sorted
};

// Counts the votes on single addresses. Each region has one vote, by the majority of its observers that have
// an opinion on the address, and a fault needs the majority of those votes. The region's own observers vote
// only if no other does, as in a fleet of one region. Returns nullopt if no observer reaches the region.
// Pure.
std::optional<AddressVoteResult> count_address_votes(std::span<const AttributedObservation> others,
                                                     std::span<const AttributedObservation> own);

// Sorts faults as verdicts have them, and keeps the worst of each site and address.
void sort_and_dedup_faults(std::vector<wire::AddressFault>& faults);

}  // namespace meridian::control
