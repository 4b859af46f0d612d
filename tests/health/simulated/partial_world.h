#pragma once

#include <cstdint>
#include <deque>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "control-plane/dns/zone_updater.h"
#include "lib/verdicts/local_health_verdicts.h"
#include "tests/sim/network.h"
#include "tests/sim/world.h"

namespace meridian::partial {

// One address of a region. The first two of each region are IPv4, the others IPv6; edge 0 has addresses 0
// and 2.
struct Address {
  std::size_t region = 0;
  std::size_t index = 0;
  bool is_ipv6() const { return index >= 2; }
  std::string text() const;
  auto operator<=>(const Address&) const = default;
};
inline constexpr std::size_t kAddresses = 4;

// The faults in force.
struct Faults {
  std::set<Address> dead;                  // closes connections
  std::set<Address> hung;                  // accepts no connection
  std::set<Address> draining;              // says so to observers
  std::set<Address> failing;               // answers 502 for the site "shop"
  std::set<std::size_t> without_ipv6;      // regions whose observer reaches no IPv6 address elsewhere
  std::uint64_t origin_error_percent = 0;  // of the site "shop", at all addresses
};

// A fleet with faults of single addresses, in simulated time. The observers with their HTTP probes, the count
// of votes and the zone are the product's; only the edges are scripted. A seed determines the whole run.
class PartialWorld {
 public:
  // The fleet has 1 to 3 regions, and the sites "shop" and "blog".
  PartialWorld(std::uint64_t seed, std::size_t regions);
  ~PartialWorld();

  void set(Faults faults);
  void pass(std::int64_t ms);

  // Returns the addresses that DNS gives to clients near a region.
  std::set<Address> answer(const std::string& site, std::size_t near, bool is_ipv6) const;
  std::vector<wire::RegionHealthVerdict> verdicts() const {
    return verdicts_.merge_with_leader_verdicts({}, false);
  }
  // The requests for sites that observers have sent so far.
  std::uint64_t site_requests() const { return site_requests_; }
  // The zones that were made so far.
  std::uint64_t zones() const { return zones_made_; }

 private:
  class Edge;
  struct Node;
  void count();

  const std::size_t regions_;
  std::deque<sim::Machine> machines_;  // outlive the streams in the world's pending events
  sim::World world_;
  sim::Internet internet_{world_};
  std::shared_ptr<const config::FleetZoneConfig> document_;
  Faults faults_;
  std::vector<std::unique_ptr<Edge>> edges_;
  std::vector<std::unique_ptr<Node>> nodes_;
  verdicts::LocalHealthVerdicts verdicts_;
  std::unique_ptr<name_server::ZoneUpdater> zones_;
  std::shared_ptr<const name_server::Zone> zone_;
  std::uint64_t site_requests_ = 0;
  std::uint64_t zones_made_ = 0;
};

}  // namespace meridian::partial
