#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "lib/geo/areas.h"
#include "lib/geo/country.h"
#include "lib/net/address.h"
#include "lib/steering/map.h"
#include "lib/wire/verdict.h"

// The inputs of the map of next.h. Plain values.
namespace meridian::control::steering {

using meridian::steering::RegionConstraint;
using meridian::steering::SteeringMap;
using meridian::steering::SteeringShare;
using wire::RegionState;

struct Region {
  std::string name;
  geo::Country country;
  std::optional<geo::Coordinates> location;  // nothing: somewhere in its country
  double capacity = 0;                       // requests/s; 0: no limit
  unsigned weight = 100;                     // percent of the clients for which it is the nearest
  std::vector<geo::AreaId> first_for;        // areas that it serves before any nearer region
  std::vector<SocketAddress> addresses;

  RegionState health = RegionState::kUp;
  std::uint64_t relapses = 0;  // how often it was lost again soon after it had recovered
  // Names of regions from which it cannot be reached, while it can be from others.
  std::vector<std::string> unreachable_from;
  bool draining = false;
  std::vector<wire::AddressFault> faults = {};  // `capacity` is already reduced by them
};

// The sites of one fence.
struct SiteClass {
  RegionConstraint fence;
  std::vector<double> demand;  // requests/s by area; 0 where it ends
};

// A measured latency, which replaces the estimate from the distance.
struct MeasuredLatency {
  std::string region;
  geo::AreaId area = 0;
  double ms = 0;
};

struct SteeringSnapshot {
  std::int64_t now_ms = 0;       // since the Unix epoch
  std::int64_t ttl_ms = 30'000;  // how long clients keep an answer
  std::vector<Region> regions;   // their names differ
  // At least one region must be allowed by each.
  std::vector<SiteClass> classes;
  std::vector<MeasuredLatency> latencies;
};

}  // namespace meridian::control::steering
