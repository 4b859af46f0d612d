#include "tests/health/faults/programs/fleet_document.h"

#include <array>
#include <format>
#include <map>

#include "control-plane/steering/fleet/fleet_snapshot.h"
#include "lib/geo/location_table.h"

namespace meridian::faults {
namespace {

constexpr std::array<const char*, kMaxRegions> kCountries = {"DE", "US", "SG", "BR", "ZA"};

// Loads depend on partial moves, which only clients in many networks show.
constexpr std::size_t kNetworksForLoads = 32;

SocketAddress client_address(std::size_t home, std::size_t network) {
  return *SocketAddress::from_ip(
      network == 0 ? std::format("198.18.{}.1", home) : std::format("11.{}.{}.1", network, 16 * home), 0);
}

std::string document_text(const Schedule& schedule, bool is_outdated) {
  const Topology& fleet = schedule.fleet;
  std::string text = "health: {}\nregions:\n";
  for (std::size_t region = 0; region < fleet.regions; ++region) {
    text += "  - name: " + fleet.place_name(region) + "\n    country: " + kCountries[region] +
            "\n    addresses:\n";
    for (const HostId edge : fleet.edges) {
      if (fleet.place_of(edge) != region) continue;
      for (const Family family : fleet.families) text += "      - '" + fleet.ip_of(edge, family) + "'\n";
    }
  }
  // A return takes eleven TTLs, so a short one saves most of the run.
  text += schedule.heals ? "steering:\n  ttl: 1s\n" : "steering:\n";
  text += "  zone: cdn.test\n  name_servers:\n";
  for (const HostId server : fleet.name_servers)
    text += "    - { name: ns" + std::to_string(server) + ".cdn.test, addresses: [" + fleet.ip_of(server) +
            "] }\n";
  text += "sites:\n";
  for (const Site site : {Site::kShop, Site::kNews}) {
    if (site == Site::kNews && is_outdated) continue;
    text += "  - { name: " + name_of(site) + ", hosts: [" + name_of(site) +
            ".test], origins: [ { url: 'http://" + fleet.ip_of(fleet.origin) + ":" +
            std::to_string(kOriginPort) + "' } ] }\n";
  }
  return text;
}

HostSet look_up(const name_server::Zone& zone, const Answer& query, std::size_t network) {
  const dns::DomainName name = *dns::DomainName::parse(name_of(query.site) + ".cdn.test");
  const name_server::Zone::Entry* const entry = zone.find_exact_name(name.wire_format());
  if (entry == nullptr || entry->steered == nullptr) return {};
  const auto& steered = query.family == Family::kIpv4 ? entry->steered->v4 : entry->steered->v6;
  const auto client = dns::IpBytes::from_sockaddr(client_address(query.home, network).as_sockaddr());
  const std::size_t index = steered.clients->find_answer_index(client).answer;
  if (index >= steered.answers.size()) return {};
  const std::string& records = steered.answers[index].records;
  const std::size_t record_bytes = query.family == Family::kIpv4 ? 16 : 28;
  HostSet edges;
  for (std::size_t end = record_bytes; end <= records.size(); end += record_bytes)
    edges.set(static_cast<HostId>(records[end - 1]) - 1);
  return edges;
}

}  // namespace

const FleetDocument& fleet_document(const Schedule& schedule, bool is_outdated) {
  static std::map<std::string, FleetDocument> documents;
  const auto [found, is_new] = documents.try_emplace(document_text(schedule, is_outdated));
  FleetDocument& document = found->second;
  if (!is_new) return document;
  document.text = found->first;
  document.zone = std::make_shared<const config::FleetZoneConfig>(
      config::parse_fleet_zone_config(document.text, "fleet.yaml").value());
  document.steering = std::make_shared<const control::steering::SteeringSnapshot>(
      control::steering::make_steering_snapshot(document.zone->fleet));
  document.probes = control::extract_health_probe_settings(document.zone->fleet).value();
  for (const config::SiteConfig& site : document.zone->fleet.sites)
    document.hosts.add(site.hosts.front().name);
  return document;
}

std::vector<std::string> edge_urls(const Topology& fleet, HostId edge) {
  std::vector<std::string> urls;
  urls.reserve(fleet.ports.size());
  for (const std::uint16_t port : fleet.ports)
    urls.push_back((port == kHttpsPort ? "https://" : "http://") + fleet.ip_of(edge) + ":" +
                   std::to_string(port));
  return urls;
}

const std::shared_ptr<const geo::GeoLocator>& client_locations() {
  static const auto locator = [] {
    std::vector<geo::NetworkLocation> networks;
    for (std::size_t home = 0; home < kMaxRegions; ++home) {
      geo::GeoLocation location;
      location.country = geo::Country::parse(kCountries[home]);
      for (std::size_t network = 0; network < kNetworksForLoads; ++network)
        networks.push_back({Cidr::from_address_and_prefix(client_address(home, network), 24), location});
    }
    return std::make_shared<const geo::GeoLocator>(
        std::vector<std::shared_ptr<const geo::LocationTable>>{geo::build_location_table(networks)});
  }();
  return locator;
}

std::vector<Answer> look_up_all_clients(const name_server::Zone& zone, const Schedule& schedule) {
  std::vector<Answer> answers;
  for (std::size_t home = 0; home < schedule.fleet.regions; ++home) {
    for (std::size_t network = 0; network < (schedule.loads.empty() ? 1 : kNetworksForLoads); ++network) {
      for (const Family family : schedule.fleet.families) {
        for (const Site site : {Site::kShop, Site::kNews}) {
          Answer& answer = answers.emplace_back(home, site, family);
          answer.edges = look_up(zone, answer, network);
        }
      }
    }
  }
  return answers;
}

}  // namespace meridian::faults
