#include "tests/health/simulated/failover/promises.h"

#include <algorithm>
#include <span>

#include "lib/dns/name.h"

namespace meridian::failover {

using steering::RegionTrafficShare;
using steering::SteeringMap;

std::vector<std::string> regions_for(const name_server::Zone& zone, const std::string& site,
                                     const Clients& clients) {
  const dns::DomainName name = *dns::DomainName::parse(site + "." + kZone);
  const name_server::Zone::Entry* const entry = zone.find_exact_name(name.wire_format());
  if (entry == nullptr || entry->steered == nullptr) return {};
  const name_server::GeoDnsAnswers& steered = *entry->steered;
  const std::uint16_t answer = steered.v4.clients->find_answer_index(clients.address).answer;
  if (answer >= steered.v4.answers.size()) return {};
  // Each record has 16 bytes, and its address ends with the number of the region.
  constexpr std::size_t kRecord = 16;
  const std::string& records = steered.v4.answers[answer].records;
  std::vector<std::string> regions;
  for (std::size_t end = kRecord; end <= records.size(); end += kRecord)
    regions.push_back(region_name(static_cast<std::size_t>(records[end - 1])));
  return regions;
}

std::string Promises::away_from_home(const name_server::Zone& zone, const Edition& edition) {
  return Promises().broken_by(zone, edition, false);
}

std::string Promises::broken_by(const name_server::Zone& zone, const Edition& edition,
                                bool is_at_fault) const {
  for (const Site& site : sites_of(edition)) {
    for (const Clients& clients : all_clients()) {
      const std::vector<std::string> regions = regions_for(zone, site.name, clients);
      const std::string who = site.name + " for clients near " + clients.home;
      if (regions.empty()) return who + ": no address of any region";
      for (const std::string& region : regions) {
        if (!site.allows(region)) return who + ": " + region + " may not serve it";
      }
      const bool has_home = site.allows(clients.home) && clients.home <= region_name(edition.regions);
      if (has_home && !is_at_fault && !is_disturbed(clients.home) && regions.front() != clients.home)
        return who + ": moved to " + regions.front() + " without need";
    }
  }
  return {};
}

bool Promises::has_undisturbed(const SteeringMap& map) const {
  return std::any_of(map.regions().begin(), map.regions().end(),
                     [&](const SteeringMap::Region& region) { return !is_disturbed(region.name); });
}

std::string Promises::moved(const SteeringMap& map) const {
  for (std::size_t i = 0; i < geo::all_areas().size(); ++i) {
    const auto area = static_cast<geo::AreaId>(i);
    const std::span<const RegionTrafficShare> was = first_->region_shares(0, area),
                                              now = map.region_shares(0, area);
    const std::string& home = first_->regions()[was.front().region].name;
    if (was.size() > 1 || is_disturbed(home)) continue;
    for (const RegionTrafficShare& share : now) {
      const std::string& region = map.regions()[share.region].name;
      if (region != home)
        return "clients in " + std::string(geo::all_areas()[i].name) + ": moved from " + home + " to " +
               region + " without need";
    }
  }
  return {};
}

std::string Promises::broken_by(const std::shared_ptr<const SteeringMap>& map) {
  for (SteeringMap::ClassId of = 0; of < map->site_classes().size(); ++of) {
    for (std::size_t i = 0; i < geo::all_areas().size(); ++i) {
      const std::span<const RegionTrafficShare> shares = map->region_shares(of, static_cast<geo::AreaId>(i));
      if (shares.empty()) return "nobody serves " + std::string(geo::all_areas()[i].name);
      for (const RegionTrafficShare& share : shares) {
        const std::string& region = map->regions()[share.region].name;
        if (!map->site_classes()[of].allows(region, {})) return region + " may not serve a site";
      }
    }
  }
  if (first_ == nullptr) first_ = map;
  return moved(*map);
}

std::string Promises::still_sent_to(const std::string& region, const name_server::Zone& zone,
                                    const Edition& edition) {
  for (const Site& site : sites_of(edition)) {
    if (site.allowed == std::vector{region}) continue;
    for (const Clients& clients : all_clients()) {
      const std::vector<std::string> regions = regions_for(zone, site.name, clients);
      if (std::find(regions.begin(), regions.end(), region) != regions.end())
        return site.name + " for clients near " + clients.home + ": still sent to " + region;
    }
  }
  return {};
}

bool Promises::serves_any(const std::string& region, const SteeringMap& map) {
  for (std::size_t i = 0; i < geo::all_areas().size(); ++i) {
    for (const RegionTrafficShare& share : map.region_shares(0, static_cast<geo::AreaId>(i))) {
      if (map.regions()[share.region].name == region) return true;
    }
  }
  return false;
}

std::string Promises::still_sent_to(const std::string& region, const SteeringMap& map) {
  for (SteeringMap::ClassId of = 0; of < map.site_classes().size(); ++of) {
    if (map.site_classes()[of].regions == std::vector{region}) continue;
    for (std::size_t i = 0; i < geo::all_areas().size(); ++i) {
      for (const RegionTrafficShare& share : map.region_shares(of, static_cast<geo::AreaId>(i))) {
        if (map.regions()[share.region].name == region)
          return "clients in " + std::string(geo::all_areas()[i].name) + ": still sent to " + region;
      }
    }
  }
  return {};
}

}  // namespace meridian::failover
