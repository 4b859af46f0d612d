#include "tests/health/faults/topology.h"

#include <array>
#include <charconv>
#include <utility>

namespace meridian::faults {
namespace {

// The place of each machine.
struct Placement {
  std::vector<std::size_t> edges, name_servers, control_nodes;
  std::size_t origin = 0;
};
// Places outside the regions.
constexpr std::size_t kOffice = kMaxRegions, kCloud = kMaxRegions + 1, kInternet = kMaxRegions + 2;

Placement draw_placement(std::size_t regions, sim::Dice& dice) {
  Placement placement;
  for (std::size_t region = 0; region < regions; ++region)
    placement.edges.insert(placement.edges.end(), dice.one_in(regions + 1) ? 2 : 1, region);
  const auto distinct_places = [&](std::size_t count) {
    std::vector<std::size_t> places;
    for (std::size_t at = dice.below(regions + 1); places.size() < count; at = (at + 1) % (regions + 1))
      places.push_back(at == regions ? kOffice : at);
    return places;
  };
  placement.name_servers = distinct_places(pick<std::size_t>(dice, {1, 1, 2, 2, 2, 3}));
  placement.control_nodes = distinct_places(dice.one_in(5) ? 3 : 1);
  placement.origin = dice.one_in(4) ? dice.below(regions) : kCloud;
  return placement;
}

Topology make_topology(const Placement& placement) {
  Topology fleet;
  fleet.regions = placement.edges.back() + 1;
  const auto add = [&](std::string name, Role role, std::size_t place) {
    fleet.hosts.push_back({std::move(name), role, place});
    return fleet.hosts.size() - 1;
  };
  for (const std::size_t place : placement.edges) {
    const std::string name = fleet.place_name(place) + (fleet.hosts_in(place).none() ? "-a" : "-b");
    fleet.edges.push_back(add(name, Role::kEdge, place));
  }
  for (const std::size_t place : placement.name_servers)
    fleet.name_servers.push_back(add("ns-" + fleet.place_name(place), Role::kNameServer, place));
  for (const std::size_t place : placement.control_nodes)
    fleet.control_nodes.push_back(add("control-" + fleet.place_name(place), Role::kControl, place));
  fleet.origin = add("origin-" + fleet.place_name(placement.origin), Role::kOrigin, placement.origin);
  fleet.clients = add("clients", Role::kClients, kInternet);
  return fleet;
}

}  // namespace

Topology guide_topology() { return make_topology({{0, 0, 1}, {1}, {0}, kCloud}); }

Topology draw_topology(sim::Dice& dice) {
  if (!dice.percent(65)) return guide_topology();
  Topology fleet =
      make_topology(draw_placement(pick<std::size_t>(dice, {2, 2, 2, 2, 2, 3, 3, 3, 4, 5}), dice));
  if (dice.percent(50)) fleet.ports = {dice.percent(70) ? kHttpsPort : kHttpPort};
  if (dice.percent(20)) fleet.families.push_back(Family::kIpv6);
  return fleet;
}

std::string Topology::place_name(std::size_t place) const {
  if (place < regions) return {'r', static_cast<char>('1' + place)};
  return place == kOffice ? "office" : "cloud";
}

HostSet Topology::hosts_in(std::size_t place) const {
  HostSet set;
  for (HostId host = 0; host < hosts.size(); ++host) set[host] = hosts[host].place == place;
  return set;
}

HostSet Topology::hosts_with(Role role) const {
  HostSet set;
  for (HostId host = 0; host < hosts.size(); ++host) set[host] = hosts[host].role == role;
  return set;
}

std::string Topology::describe() const {
  std::string text;
  for (HostId host = 0; host < clients; ++host) text += hosts[host].name + " ";
  for (const std::uint16_t port : ports) text.append(":").append(std::to_string(port));
  if (has_origin_network) text += " origin-network";
  return families.size() == 2 ? text + " dual-stack" : text;
}

std::string Topology::ip_of(HostId host, Family family) const {
  std::array<char, 24> digits{};
  std::to_chars(digits.data(), &digits.back(), host + 1, family == Family::kIpv4 ? 10 : 16);
  const std::string network =
      std::to_string((has_origin_network && host == origin ? kCloud : place_of(host)) + 1);
  return (family == Family::kIpv4 ? "198.19." + network + "." : "2001:db8:" + network + "::") + digits.data();
}

}  // namespace meridian::faults
