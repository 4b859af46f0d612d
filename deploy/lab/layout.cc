#include "deploy/lab/layout.h"

#include <algorithm>

#include "deploy/lab/network.h"
#include "lib/geo/areas.h"

namespace meridian::lab {
namespace {

// First host number of each service type, so that an address identifies the type.
constexpr unsigned kBirdHost = 1, kFirstControl = 2, kFirstNameServer = 53, kFirstResolver = 53,
                   kFirstOrigin = 80;
// First host number of name servers at a client location, where resolvers use the numbers from 53 and clients
// use 10.
constexpr unsigned kFirstNameServerOfPlace = 40;

// Kilometres per millisecond of one-way delay, allowing for cable detours. The minimum delay below covers the
// access networks.
constexpr double kKilometresPerMs = 125;
constexpr std::int64_t kMinDelay_ns = 1'000'000;

template <class Where>
geo::Coordinates coordinates(const Where& where) {
  return where.location ? *where.location
                        : geo::all_areas()[geo::nearest_area(where.country, std::nullopt)].centre;
}

geo::Coordinates network_coordinates(const config::LabTopologyConfig& world, std::size_t place) {
  const std::size_t regions = world.regions.size();
  return place < regions ? coordinates(world.regions[place]) : coordinates(world.places[place - regions]);
}

const std::string& name_of(const config::LabTopologyConfig& world, std::size_t place) {
  const std::size_t regions = world.regions.size();
  return place < regions ? world.regions[place].name : world.places[place - regions].name;
}

}  // namespace

std::string LabService::ipv4() const { return lab_ipv4_address(network_index, host); }
std::string LabService::ipv6() const { return lab_ipv6_address(network_index, host); }
std::string LabService::endpoint(unsigned port) const { return ipv4() + ":" + std::to_string(port); }
std::string LabService::url(std::string_view scheme, unsigned port) const {
  return std::string(scheme) + "://" + endpoint(port);
}

std::vector<const LabService*> LabLayout::find_services(ServiceRole job) const {
  std::vector<const LabService*> found;
  for (const LabService& service : services) {
    if (service.service_role == job) found.push_back(&service);
  }
  return found;
}

std::vector<const LabService*> LabLayout::find_services(ServiceRole job, std::size_t place) const {
  std::vector<const LabService*> found = find_services(job);
  std::erase_if(found, [&](const LabService* service) { return service->network_index != place; });
  return found;
}

const OriginRole& LabLayout::origin_role(const LabService& origin) const {
  return origins[origin.host - kFirstOrigin];
}

std::string LabLayout::name_server_dns_name(const LabService& name_server) const {
  return name_server.name + "." +
         std::string(out_of_zone.contains(name_server.name) ? "dns.lab.test" : kLabDnsZone);
}

std::vector<std::string> LabLayout::region_addresses(std::size_t region) const {
  std::vector<std::string> addresses;
  for (const LabService* edge : find_services(ServiceRole::kEdge, region)) {
    if (edge->host - kFirstEdgeHost < families[region].v4) addresses.push_back(edge->ipv4());
    if (edge->host - kFirstEdgeHost < families[region].v6) addresses.push_back(edge->ipv6());
  }
  return addresses;
}

LabLayout build_lab_layout(config::LabTopologyConfig world) {
  LabLayout layout;
  layout.sites = {{std::string(kDefaultSite), std::string(kSiteHost), ""}};
  layout.aliases = {{std::string(kSiteHost), std::string(kSiteName)}};
  layout.origins.resize(world.origins.size());
  for (const config::WorldRegionConfig& region : world.regions) {
    const auto edges = static_cast<unsigned>(region.edges);
    layout.families.push_back({edges, edges});
  }
  for (std::size_t i = 0; i < world.regions.size() + world.places.size(); ++i)
    layout.network_names.push_back(name_of(world, i));
  const auto add = [&](ServiceRole job, const std::string& name, std::size_t place, std::size_t host) {
    layout.services.push_back({job, name, place, static_cast<unsigned>(host), ""});
  };
  const auto add_to_regions = [&](ServiceRole job, const std::string& name,
                                  const std::vector<std::string>& regions, unsigned first_host) {
    for (std::size_t i = 0; i < regions.size(); ++i) {
      const auto region = std::find(layout.network_names.begin(), layout.network_names.end(), regions[i]);
      const auto place = static_cast<std::size_t>(region - layout.network_names.begin());
      const bool is_beside_resolvers = job == ServiceRole::kNameServer && place >= world.regions.size();
      add(job, name + std::to_string(i + 1), place,
          (is_beside_resolvers ? kFirstNameServerOfPlace : first_host) + i);
    }
  };
  if (world.control.size() > 1) add_to_regions(ServiceRole::kEtcd, "etcd-", world.control, kFirstControl);
  add_to_regions(ServiceRole::kControl, "control-", world.control, kFirstControl);
  add_to_regions(ServiceRole::kOrigin, "origin-", world.origins, kFirstOrigin);
  add_to_regions(ServiceRole::kNameServer, "ns", world.name_servers, kFirstNameServer);
  for (std::size_t place = 0; place < world.regions.size(); ++place) {
    for (unsigned i = 0; i < world.regions[place].edges; ++i)
      add(ServiceRole::kEdge, layout.network_names[place] + "-" + std::to_string(i + 1), place,
          kFirstEdgeHost + i);
    if (world.regions[place].bgp)
      add(ServiceRole::kBird, layout.network_names[place] + "-bird", place, kBirdHost);
  }
  const bool has_bgp = !layout.find_services(ServiceRole::kBird).empty();
  for (std::size_t i = 0; i < world.places.size(); ++i) {
    if (has_bgp)
      add(ServiceRole::kRouter, world.places[i].name + "-router", world.regions.size() + i, kBirdHost);
    for (std::size_t j = 0; j < world.places[i].resolvers.size(); ++j) {
      const std::string& kind = world.places[i].resolvers[j];
      add(ServiceRole::kResolver, world.places[i].name + "-" + kind, world.regions.size() + i,
          kFirstResolver + j);
      layout.services.back().kind = kind;
    }
  }
  layout.world = std::move(world);
  return layout;
}

LinkShape link_shape_between(const config::LabTopologyConfig& world, std::size_t a, std::size_t b) {
  const double km = geo::distance_km(network_coordinates(world, a), network_coordinates(world, b));
  const auto distance_ns = kMinDelay_ns + static_cast<std::int64_t>(km / kKilometresPerMs * 1e6);
  LinkShape shape{distance_ns};
  const std::string &from = name_of(world, a), &to = name_of(world, b);
  for (const config::WorldLinkConfig& link : world.links) {
    const auto joins = [&](const std::string& name) { return name == from || name == to; };
    if (!std::all_of(link.between.begin(), link.between.end(), joins)) continue;
    shape = {link.delay_ms > 0 ? link.delay_ms * 1'000'000 : distance_ns, link.jitter_ms * 1'000'000,
             link.loss, link.rate.empty() ? 0 : config::parse_bit_rate(link.rate).value_or(0)};
  }
  return shape;
}

}  // namespace meridian::lab
