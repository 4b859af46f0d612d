#include "control-plane/dns/fleet_zone.h"

#include "config/derived/zone_names.h"
#include "control-plane/dns/geo_dns_answer_builder.h"
#include "control-plane/steering/usable_addresses.h"

namespace meridian::name_server {
namespace {

using dns::ResourceRecord;
using dns::Type;
using steering::SteeringMap;

ResourceRecord address_record(const dns::DomainName& owner, std::uint32_t ttl_s,
                              const SocketAddress& address) {
  return {owner, address.family() == AF_INET ? Type::kA : Type::kAaaa, ttl_s,
          std::string(dns::IpBytes::from_sockaddr(address.as_sockaddr()).view())};
}

}  // namespace

Zone::Contents build_zone_contents(const config::FleetZoneConfig& zone_config,
                                   const std::shared_ptr<const SteeringMap>& map,
                                   const control::steering::SteeringSnapshot& snapshot,
                                   const std::shared_ptr<const ClientAreaIndex>& areas,
                                   const QuicProbeResults& quic) {
  const config::FleetConfig& fleet = zone_config.fleet;
  const config::SteeringConfig& steering = *fleet.steering;
  Zone::Contents zone;
  zone.name = config::zone_name(steering);
  zone.contact = config::soa_contact_name(steering);
  zone.further_zones = zone_config.layout.additional_zones;
  zone.serial = zone_config.serial;
  zone.ttl_s = steering.ttl_s;
  for (const config::NameServerConfig& server : steering.name_servers) {
    Zone::Server& made = zone.servers.emplace_back(Zone::Server{*dns::DomainName::parse(server.name), {}});
    for (const SocketAddress& address : server.addresses)
      made.addresses.push_back(address_record(made.name, Zone::kServerTtl_s, address));
  }
  zone.records = records_with_verified_http3(zone_config.layout, snapshot.regions, quic);
  GeoDnsAnswerBuilder sites(steering, map, snapshot, areas);
  for (const auto& [name, index, region] : zone_config.layout.steered) {
    const config::SiteConfig& site = fleet.sites[index];
    zone.sites.push_back({name, region.empty() ? sites.add_site_answers(site)
                                               : sites.add_region_specific_answers(site, region)});
  }
  zone.fails_open = !control::steering::has_serving_addresses(snapshot);
  for (const SteeringMap::Region& region : map->regions()) zone.regions.push_back(region.name);
  zone.steered = sites.release_built_answers();
  return zone;
}

}  // namespace meridian::name_server
