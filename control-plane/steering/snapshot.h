#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/geo/areas.h"
#include "lib/geo/country.h"
#include "lib/net/address.h"
#include "lib/steering/map.h"
#include "lib/wire/verdict.h"

// Plain value types for the inputs of the steering map computation (next_map.h).
namespace meridian::control::steering {

using meridian::steering::RegionConstraint;
using meridian::steering::RegionTrafficShare;
using meridian::steering::SteeringMap;
using wire::RegionHealthState;

struct Region {
  std::string name;
  geo::Country country;
  std::optional<geo::Coordinates> location;  // nullopt if only the country is known
  double capacity = 0;                       // in requests/s; 0 means no limit
  unsigned weight = 100;  // this region accepts at most this percentage of each geographic area's clients
  std::vector<geo::AreaId>
      preferred_for_areas;  // areas that this region serves in preference to any nearer region
  std::vector<SocketAddress> addresses;

  RegionHealthState health = RegionHealthState::kUp;
  std::uint64_t relapses = 0;   // number of times the region failed again soon after recovering
  bool is_last_resort = false;  // see wire::RegionHealthVerdict

  // Names of the regions that cannot reach this region, although others can.
  std::vector<std::string> unreachable_from;
  bool draining = false;
  std::vector<wire::AddressFault> faults = {};  // address faults; `capacity` already accounts for them
  bool drains_at_once = false;                  // the drain moves all clients in one step
  bool is_withheld = false;                     // the drain is that of manual failback

  bool wants_clients() const { return health == RegionHealthState::kUp && !draining && weight > 0; }
  // Nobody has asked that such a region be kept free, so it takes clients before a drained or ill one does.
  bool is_in_reserve() const { return health == RegionHealthState::kUp && is_withheld && weight > 0; }
};

// A group of sites that may be served from the same set of regions.
struct SiteClass {
  RegionConstraint region_constraint;
  std::vector<double> demand;  // requests/s per area; missing entries count as 0
  // The names of the sites, for messages. Copies of a snapshot share them. May be nullptr.
  std::shared_ptr<const std::vector<std::string>> sites = nullptr;
};

// A measured latency, which replaces the estimate from the distance.
struct MeasuredLatency {
  std::string region;
  geo::AreaId area = 0;
  double ms = 0;
};

struct SteeringSnapshot {
  std::int64_t now_ms = 0;       // Unix time
  std::int64_t ttl_ms = 30'000;  // DNS TTL: how long clients cache an answer
  std::vector<Region> regions;   // region names must be unique

  // Site classes with their demand. Each class must allow at least one region.
  std::vector<SiteClass> classes;
  std::vector<MeasuredLatency> latencies;
};

}  // namespace meridian::control::steering
