#include "control-plane/cli/dns/geo_rules.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <utility>

#include "control-plane/cli/dns/us_states.h"

namespace meridian::cli::dns_export {
namespace {

using control::steering::SteeringModel;

// Number of nearby regions that DNS failover tries one by one before it falls back to all regions. It is
// small so that countries have the same failover order and can share a geolocation rule. With more, nearly
// every country would need its own rule.
constexpr std::size_t kNearestFallbacks = 2;
// Minimum population, in thousands, for a country to get its own geolocation rule. DNS providers do not know
// some tiny territories, and they reject the whole update if one location is unknown.
constexpr std::uint64_t kMinPeople = 50;

// Countries whose continent differs between GeoIP vendors, each with its possible continents.
constexpr std::pair<std::string_view, std::string_view> kDisputedContinents[] = {
    {"AM", "AS EU"}, {"AZ", "AS EU"}, {"CY", "AS EU"}, {"GE", "AS EU"},
    {"KZ", "AS EU"}, {"RU", "AS EU"}, {"TL", "AS OC"}, {"TR", "AS EU"}};

FailoverChain with_fallbacks(const SteeringModel& world, const steering::RegionConstraint& constraint,
                             geo::AreaId area, const RegionPool& first) {
  FailoverChain chain = {first};
  RegionPool all, resting;
  bool has_more = false;
  for (const SteeringModel::RegionId id : world.regions_by_rtt(area)) {
    const control::steering::Region& region = *world.regions()[id];
    if (!constraint.allows(region.name, region.country)) continue;
    if (region.weight > 0) all.push_back({region.name});
    const auto is_it = [&](const WeightedRegion& share) { return share.region == region.name; };
    if (std::any_of(first.begin(), first.end(), is_it)) continue;
    if (region.weight == 0)
      resting.push_back({region.name});
    else if (chain.size() <= kNearestFallbacks)
      chain.push_back(RegionPool{{region.name}});
    else
      has_more = true;
  }
  std::sort(all.begin(), all.end());
  std::sort(resting.begin(), resting.end());
  if (has_more) chain.push_back(std::move(all));
  if (!resting.empty()) chain.push_back(std::move(resting));
  return chain;
}

FailoverChain chain_of_area(const SteeringModel& world, const steering::SteeringMap& map,
                            steering::SteeringMap::ClassId of, geo::AreaId area) {
  std::map<std::string, unsigned> parts;
  for (const steering::RegionTrafficShare& share : map.region_shares(of, area))
    parts[map.regions()[share.region].name] += share.parts;
  RegionPool first;
  for (const auto& [region, weight] : parts) first.push_back({region, parts.size() == 1 ? 1 : weight});
  return with_fallbacks(world, map.site_classes()[of], area, first);
}

// Picks one failover chain for several locations by weighted vote.
class ChainVotes {
 public:
  void add(const FailoverChain& chain, std::uint64_t votes) {
    chains_[chain] += votes;
    first_pools_[chain.front()] += votes;
    total_ += votes;
  }
  // Returns the failover chain (an ordered list of region pools) that won the vote. The votes for a chain's
  // first pool decide, because the later pools matter only in an outage. The votes for the whole chain break
  // ties.
  const FailoverChain& winner() const {
    const auto rank = [&](const auto& each) {
      return std::pair(first_pools_.at(each.first.front()), each.second);
    };
    return std::max_element(chains_.begin(), chains_.end(),
                            [&](const auto& a, const auto& b) { return rank(a) < rank(b); })
        ->first;
  }
  bool is_split() const { return first_pools_.size() > 1; }
  std::uint64_t total() const { return total_; }

 private:
  std::map<FailoverChain, std::uint64_t> chains_;
  std::map<RegionPool, std::uint64_t> first_pools_;
  std::uint64_t total_ = 0;
};

struct RankedRule {
  GeoDnsRule rule;
  // True if dropping this rule would send its clients to different first-choice regions. They would then get
  // the continent's rule for a country, or the US rule for a state.
  bool moves_clients = true;
  std::uint64_t people = UINT64_MAX;
};

bool is_pinned(const SteeringModel& world, geo::Country country) {
  for (const control::steering::Region* region : world.regions()) {
    for (const geo::AreaId area : region->preferred_for_areas) {
      if (geo::all_areas()[area].country == country) return true;
    }
  }
  return false;
}

// Returns the continents in which a provider may place the country.
std::string_view continents_of(geo::Country country) {
  for (const auto& [code, continents] : kDisputedContinents) {
    if (code == country.iso_code()) return continents;
  }
  return country.continent();
}

std::vector<GeoDnsRule> within_quota(std::vector<RankedRule> ranked, std::vector<std::string>& warnings) {
  std::stable_sort(ranked.begin(), ranked.end(), [](const RankedRule& a, const RankedRule& b) {
    return std::pair(a.moves_clients, a.people) > std::pair(b.moves_clients, b.people);
  });
  std::vector<GeoDnsRule> rules;
  std::string moved, fallbacks;
  for (RankedRule& each : ranked) {
    const std::string name = each.rule.country + (each.rule.state.empty() ? "" : "-" + each.rule.state);
    if (rules.size() < kMaxGeoRules)
      rules.push_back(std::move(each.rule));
    else
      (each.moves_clients ? moved : fallbacks).append(" ").append(name);
  }
  const std::string limit = "a name can have only " + std::to_string(kMaxGeoRules) + " locations, so these ";
  if (!moved.empty()) warnings.push_back(limit + "get the region of the location around them:" + moved);
  if (!fallbacks.empty()) warnings.push_back(limit + "fail over like the location around them:" + fallbacks);
  const auto order = [](const GeoDnsRule& rule) {
    return std::to_string(rule.geographic_breadth()) + rule.continent + rule.country + rule.state;
  };
  std::sort(rules.begin(), rules.end(),
            [&](const GeoDnsRule& a, const GeoDnsRule& b) { return order(a) < order(b); });
  return rules;
}

}  // namespace

std::vector<GeoDnsRule> build_geo_rules(const SteeringModel& world, const steering::SteeringMap& map,
                                        steering::SteeringMap::ClassId of,
                                        std::vector<std::string>& warnings) {
  const std::span<const geo::GeoArea> areas = geo::all_areas();
  std::vector<FailoverChain> chains;
  std::map<geo::Country, ChainVotes> countries;
  for (std::size_t i = 0; i < areas.size(); ++i) {
    chains.push_back(chain_of_area(world, map, of, static_cast<geo::AreaId>(i)));
    if (!areas[i].country.is_unknown())
      countries[areas[i].country].add(chains.back(), areas[i].users_thousands);
  }
  // Give each continent the failover chain that most of its countries use, with one vote per country. Those
  // countries then need no rule of their own, which minimizes the number of rules.
  std::map<std::string, ChainVotes> continents;
  for (const auto& [country, votes] : countries)
    continents[std::string(country.continent())].add(votes.winner(), 1);

  const FailoverChain& otherwise = chains[geo::nearest_area(geo::Country(), std::nullopt)];
  std::vector<RankedRule> ranked = {{{"", "", "", otherwise}}};
  for (const auto& [continent, votes] : continents) {
    if (votes.winner() != otherwise) ranked.push_back({{continent, "", "", votes.winner()}});
  }
  const geo::Country us = geo::Country::parse("US");
  std::string split;
  for (const auto& [country, votes] : countries) {
    if (votes.is_split() && country != us) split.append(" ").append(country.iso_code());
    const bool is_wanted = is_pinned(world, country);
    if (votes.total() < kMinPeople && !is_wanted) continue;
    const FailoverChain& chain = votes.winner();
    // Give the US rule a high priority, so that it is never dropped to meet the limit of kMaxGeoRules. US
    // states without their own rule depend on it.
    RankedRule rule{{std::string(country.continent()), country.iso_code(), "", chain},
                    country == us,
                    country == us || is_wanted ? UINT64_MAX - 1 : votes.total()};
    bool differs = false;
    for (const auto& [continent, around] : continents) {
      if (continents_of(country).find(continent) == std::string_view::npos) continue;
      differs = differs || around.winner() != chain;
      rule.moves_clients = rule.moves_clients || around.winner().front() != chain.front();
    }
    if (differs) ranked.push_back(std::move(rule));
  }
  const FailoverChain& of_us = countries[us].winner();
  for (const UsState& state : kUsStates) {
    const geo::AreaId area = geo::nearest_area(us, state.centre);
    if (chains[area] == of_us) continue;
    ranked.push_back({{"NA", "US", std::string(state.code), chains[area]},
                      chains[area].front() != of_us.front(),
                      areas[area].users_thousands});
  }
  if (!split.empty()) {
    warnings.push_back(
        "providers divide only the US, so all clients of these countries go where most of them belong:" +
        split);
  }
  return within_quota(std::move(ranked), warnings);
}

FailoverChain build_failover_chain(const SteeringModel& world, const steering::RegionConstraint& constraint,
                                   const control::steering::Region& first) {
  return with_fallbacks(world, constraint, geo::nearest_area(first.country, first.location),
                        RegionPool{{first.name}});
}

}  // namespace meridian::cli::dns_export
