#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "lib/health/mind.h"
#include "lib/wire/verdict.h"

// Turns one observer's probes of single addresses into its observation of a region. Pure functions.
namespace meridian::health {

enum class AddressFamily : std::uint8_t { kNone, kIpv4, kIpv6 };  // kNone: a host name
AddressFamily address_family_of(const std::string& host);

// The probe results for one port of one address.
struct AddressProbeResults {
  std::string host;  // an IP address or a host name; empty if the probes alternate between several
  const ProbeState* probes = nullptr;
  bool is_draining = false;  // according to the last answer
};

struct RegionProbeResults {
  std::string region;
  std::vector<AddressProbeResults> addresses;
  bool is_own = false;  // the observer is in this region
  // The observer does not know its region, so that an answer from some region may have come over its own
  // network. It then abstains on a family that has never answered from this region, if the other one has.
  bool needs_history = false;
};

// Returns the address family that this observer cannot use, or kNone. A family is unusable if the other one
// works, none of its addresses in other regions answers, and either none has ever answered or it is silent in
// at least two regions that answer by the other family.
AddressFamily unusable_family(std::span<const RegionProbeResults> regions);

// Returns the observation of a region, or nullopt while the observer has no opinion. A region is as healthy
// as its best address, and every worse address is a fault. `site_faults` are the results of site probes; one
// without a site makes its address fail for all sites.
std::optional<wire::Observation> summarize_region(const RegionProbeResults& readings, AddressFamily unusable,
                                                  std::span<const wire::AddressFault> site_faults);

// Returns true if recent probes contradict a region's `state`.
bool probes_contradict_state(const RegionProbeResults& readings, wire::RegionState state);

}  // namespace meridian::health
