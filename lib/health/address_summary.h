#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "lib/health/probe_state.h"
#include "lib/wire/verdict.h"

// Pure functions that aggregate one observer's per-address probe results into an observation of a region.
namespace meridian::health {

enum class AddressFamily : std::uint8_t { kNone, kIpv4, kIpv6 };  // kNone is for host names
AddressFamily host_address_family(const std::string& host);

// The probe results for one port of one address.
struct AddressProbeResults {
  std::string host;  // an IP address or a host name; empty if the probes alternate between several
  const ProbeState* probes = nullptr;
  bool is_draining = false;  // true if the last probe response reported that the edge is draining
};

struct RegionProbeResults {
  std::string region;
  std::vector<AddressProbeResults> addresses;
  bool is_own = false;  // true if the observer is in this region

  // True if the observer does not know its own region, so any response may have come over its local network.
  // If only one address family of this region has ever responded, the observer then abstains on the other
  // family.
  bool needs_history = false;
};

// Returns the address family that this observer has no connectivity for, or kNone. A family is unusable if
// all of these hold:
// - the other family has responded;
// - none of its addresses in other regions responds now;
// - it has never responded, or it is silent in at least two regions that respond over the other family.
AddressFamily find_unusable_address_family(std::span<const RegionProbeResults> regions);

// Returns the observation of a region, or nullopt if there are too few results. A region is as healthy as its
// best address, and every worse address is reported as a fault. `site_faults` are the results of site probes;
// a fault without a site fails its address for all sites.
std::optional<wire::HealthObservation> summarize_region_probes(
    const RegionProbeResults& readings, AddressFamily unusable,
    std::span<const wire::AddressFault> site_faults);

// Returns true if recent probes contradict a region's `state`.
bool is_state_contradicted(const RegionProbeResults& readings, wire::RegionHealthState state);

}  // namespace meridian::health
