#pragma once

#include <bitset>
#include <cstdint>
#include <string>
#include <vector>

#include "tests/sim/dice.h"

namespace meridian::faults {

using HostId = std::size_t;  // index into Topology::hosts
using HostSet = std::bitset<32>;

enum class Role : std::uint8_t { kEdge, kNameServer, kControl, kOrigin, kClients };
enum class Family : std::uint8_t { kIpv4, kIpv6 };
// An edge with an outdated configuration lacks kNews.
enum class Site : std::uint8_t { kShop, kNews };

inline constexpr std::size_t kMaxRegions = 5;
inline constexpr std::uint16_t kDnsPort = 53, kHttpPort = 80, kHttpsPort = 443, kEtcdPort = 2380,
                               kOriginPort = 3000, kControlPort = 7400, kPeerPort = 7443, kGossipPort = 7453;

struct Host {
  std::string name;
  Role role = Role::kEdge;
  std::size_t place = 0;  // the first Topology::regions places are regions; the others have no edges
};

// The machines of a fleet and their locations. One host stands for all clients.
struct Topology {
  std::size_t regions = 2;
  std::vector<Host> hosts;
  std::vector<HostId> edges, name_servers, control_nodes;
  HostId origin = 0, clients = 0;
  std::vector<std::uint16_t> ports = {kHttpPort, kHttpsPort};
  std::vector<Family> families = {Family::kIpv4};
  bool has_origin_network = false;  // true if the origin's address does not show its place

  std::size_t place_of(HostId host) const { return hosts[host].place; }
  std::string place_name(std::size_t place) const;
  // Each place has its own network. The last byte of an address is the HostId plus one.
  std::string ip_of(HostId host, Family family = Family::kIpv4) const;
  HostSet hosts_in(std::size_t place) const;
  HostSet hosts_with(Role role) const;
  std::string describe() const;
};

// Returns the fleet of docs/start/fleet.md.
Topology guide_topology();
Topology draw_topology(sim::Dice& dice);
inline std::string name_of(Site site) { return site == Site::kShop ? "shop" : "news"; }
inline std::string name_of(Family family) { return family == Family::kIpv4 ? "ipv4" : "ipv6"; }

template <class T>
T pick(sim::Dice& dice, const std::vector<T>& choices) {
  return choices[dice.below(choices.size())];
}

}  // namespace meridian::faults
