#include "tests/health/simulated/failover/atlas.h"

#include <algorithm>
#include <array>
#include <map>

#include "control-plane/steering/fleet/fleet_snapshot.h"
#include "lib/base/check.h"
#include "lib/geo/location_table.h"

namespace meridian::failover {
namespace {

constexpr std::array<std::string_view, kMostRegions> kCountries = {"DE", "US", "SG", "BR", "ZA"};
// Two for each region, in their order.
constexpr std::array<std::string_view, 2 * kMostRegions> kHomes = {"DE", "PL", "US", "CA", "SG",
                                                                   "MY", "BR", "PY", "ZA", "MZ"};

std::string network_of(std::size_t clients) { return "198.18." + std::to_string(clients); }

std::string text_of(const Edition& edition) {
  std::string text = "regions:\n";
  for (std::size_t i = 0; i < edition.regions; ++i) {
    if (i == 2 && !edition.has_third) continue;
    text.append("  - { name: ").append(region_name(i + 1)).append(", country: ").append(kCountries[i]);
    text.append(", addresses: [192.0.2.").append(std::to_string(i + 1)).append("] }\n");
  }
  text.append("steering:\n  zone: ").append(kZone).append("\n  ttl: ").append(std::to_string(edition.ttl_s));
  text.append("s\n  name_servers: [ { name: ns1.cdn.test, addresses: [192.0.2.53] } ]\nhealth: {}\nsites:\n");
  for (const Site& site : sites_of(edition)) {
    text.append("  - { name: ").append(site.name).append(", hosts: [").append(site.name).append(".test]");
    text += ", origins: [ { url: \"http://192.0.2.99\" } ]";
    std::string allowed;
    for (const std::string& region : site.allowed) allowed.append(allowed.empty() ? "" : ", ").append(region);
    if (!allowed.empty()) text.append(", serve_from: { regions: [").append(allowed).append("] }");
    text += " }\n";
  }
  return text;
}

}  // namespace

std::string region_name(std::size_t number) { return "r" + std::to_string(number); }

bool Site::allows(const std::string& region) const {
  return allowed.empty() || std::find(allowed.begin(), allowed.end(), region) != allowed.end();
}

std::vector<Site> sites_of(const Edition& edition) {
  std::vector<Site> sites = {{"shop", {}}, {"bank", {"r1", "r2"}}};
  if (edition.has_news) sites.push_back({"news", {"r2"}});
  return sites;
}

const Document& document_of(const Edition& edition) {
  static std::map<Edition, Document> made;
  const auto [found, is_new] = made.try_emplace(edition);
  if (!is_new) return found->second;
  Result<config::FleetZoneConfig> zone = config::parse_fleet_zone_config(text_of(edition), "fleet.yaml");
  CHECK(zone.has_value());
  found->second.regions = std::make_shared<const control::steering::SteeringSnapshot>(
      control::steering::make_steering_snapshot(zone->fleet));
  found->second.zone = std::make_shared<const config::FleetZoneConfig>(*std::move(zone));
  return found->second;
}

const std::vector<Clients>& all_clients() {
  static const std::vector<Clients> clients = [] {
    std::vector<Clients> made;
    for (std::size_t i = 0; i < kHomes.size(); ++i) {
      const SocketAddress address = *SocketAddress::from_ip(network_of(i) + ".1", 0);
      made.push_back({dns::IpBytes::from_sockaddr(address.as_sockaddr()), region_name(i / 2 + 1)});
    }
    return made;
  }();
  return clients;
}

const std::shared_ptr<const geo::GeoLocator>& places() {
  static const auto locator = [] {
    std::vector<geo::NetworkLocation> networks;
    for (std::size_t i = 0; i < kHomes.size(); ++i) {
      geo::GeoLocation place;
      place.country = geo::Country::parse(kHomes[i]);
      networks.push_back({*Cidr::parse(network_of(i) + ".0/24"), place});
    }
    return std::make_shared<const geo::GeoLocator>(
        std::vector<std::shared_ptr<const geo::LocationTable>>{geo::build_location_table(networks)});
  }();
  return locator;
}

}  // namespace meridian::failover
