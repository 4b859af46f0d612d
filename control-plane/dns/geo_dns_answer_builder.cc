#include "control-plane/dns/geo_dns_answer_builder.h"

#include <algorithm>
#include <iterator>
#include <limits>

#include "config/derived/zone_names.h"
#include "control-plane/steering/fleet/fleet_snapshot.h"
#include "control-plane/steering/next_map.h"
#include "control-plane/steering/steering_model.h"
#include "control-plane/steering/usable_addresses.h"

namespace meridian::name_server {
namespace {

using control::steering::usable_addresses;

std::vector<SocketAddress> filter_by_family(const std::vector<SocketAddress>& addresses, int family) {
  std::vector<SocketAddress> chosen;
  std::copy_if(addresses.begin(), addresses.end(), std::back_inserter(chosen),
               [family](const SocketAddress& each) { return each.family() == family; });
  return chosen;
}

double distance(const control::steering::Region& a, const control::steering::Region& b) {
  const auto from = control::steering::region_coordinates(a), to = control::steering::region_coordinates(b);
  return from && to ? geo::distance_km(*from, *to) : std::numeric_limits<double>::infinity();
}

}  // namespace

GeoDnsAnswerBuilder::GeoDnsAnswerBuilder(const config::SteeringConfig& config,
                                         std::shared_ptr<const steering::SteeringMap> map,
                                         const control::steering::SteeringSnapshot& snapshot,
                                         std::shared_ptr<const ClientAreaIndex> areas)
    : name_(config::zone_name(config)),
      ttl_s_(config.ttl_s),
      anycast_(config.anycast),
      map_(std::move(map)),
      snapshot_(snapshot),
      areas_(std::move(areas)) {
  for (const steering::SteeringMap::Region& region : map_->regions()) {
    const auto known = std::find_if(snapshot.regions.begin(), snapshot.regions.end(),
                                    [&](const Region& each) { return each.name == region.name; });
    regions_.push_back(&*known);
    for (const wire::AddressFault& fault : known->faults) sites_with_faults_.insert(fault.site);
  }
}

GeoDnsAnswerBuilder::AnswerKey GeoDnsAnswerBuilder::make_answer_cache_key(
    const config::SiteConfig& site) const {
  return {map_->find_site_class(control::steering::site_region_constraint(site)).value_or(0),
          site.serve_from && site.serve_from->anycast, site.serve_from && site.serve_from->next,
          sites_with_faults_.contains(site.name) ? site.name : std::string()};
}

bool GeoDnsAnswerBuilder::is_region_allowed(const AnswerKey& kind, const Region& region) const {
  return map_->site_classes()[kind.class_id].allows(region.name, region.country);
}

std::size_t GeoDnsAnswerBuilder::add_site_answers(const config::SiteConfig& site) {
  const AnswerKey kind = make_answer_cache_key(site);
  const auto [known, is_new] = indices_.try_emplace({kind, nullptr}, all_.size());
  if (is_new)
    all_.push_back(
        {build_address_family_answers(kind, AF_INET), build_address_family_answers(kind, AF_INET6)});
  return known->second;
}

std::size_t GeoDnsAnswerBuilder::add_region_specific_answers(const config::SiteConfig& site,
                                                             std::string_view region) {
  const AnswerKey kind = make_answer_cache_key(site);
  const auto found = std::find_if(regions_.begin(), regions_.end(),
                                  [&](const Region* each) { return each->name == region; });
  if (found == regions_.end() || !(*found)->wants_clients() || !is_region_allowed(kind, **found))
    return add_site_answers(site);
  const auto [known, is_new] = indices_.try_emplace({kind, *found}, all_.size());
  if (!is_new) return known->second;
  if (single_answer_router_ == nullptr) {
    const AnswerRange all[] = {{0, kFirstRegion}};
    single_answer_router_ = std::make_shared<const ClientRouter>(ClientPrefixTable(all, all));
  }
  const auto pinned = [&](int family) {
    AddressFamilyAnswers made{
        single_answer_router_, kFirstRegion, {}, static_cast<std::size_t>(found - regions_.begin())};
    if (filter_by_family((*found)->addresses, family).empty() || is_withheld(kind, family)) return made;
    std::vector<SocketAddress> usable =
        usable_addresses(**found, family, kind.site, tolerated_rank(kind, family));
    if (usable.empty()) return build_address_family_answers(kind, family);
    made.answers.resize(kFirstRegion);
    made.answers.push_back(build_answer(std::move(usable), {}));
    return made;
  };
  all_.push_back({pinned(AF_INET), pinned(AF_INET6)});
  return known->second;
}

// Returns the worst rank that gets clients. If no allowed, live region has a serving address, that is the
// best rank that one has.
health::ServiceRank GeoDnsAnswerBuilder::tolerated_rank(const AnswerKey& kind, int family) const {
  health::ServiceRank best = health::ServiceRank::kDead;
  for (const Region* region : regions_) {
    if (is_region_allowed(kind, *region) && region->health != wire::RegionHealthState::kDead)
      best = std::min(best, control::steering::best_address_rank(*region, family, kind.site));
  }
  return std::max(best, health::ServiceRank::kDraining);
}

// Clients try IPv6 first, so a dead address delays or fails those that IPv4 would serve. Clients without IPv4
// get a translated address only if there is no AAAA record.
bool GeoDnsAnswerBuilder::is_withheld(const AnswerKey& kind, int family) const {
  return family == AF_INET6 && !(kind.adds_anycast && !filter_by_family(anycast_, family).empty()) &&
         tolerated_rank(kind, AF_INET) == health::ServiceRank::kDraining &&
         std::ranges::none_of(regions_, [&](const Region* region) {
           return is_region_allowed(kind, *region) &&
                  control::steering::has_answering_address(*region, family);
         });
}

AddressFamilyAnswers GeoDnsAnswerBuilder::build_address_family_answers(const AnswerKey& kind, int family) {
  AddressFamilyAnswers made;
  made.answers.resize(kFirstRegion);
  Excluded excluded;
  std::vector<bool> may_pin;
  bool has_family = !is_withheld(kind, family);
  const health::ServiceRank tolerated = tolerated_rank(kind, family);
  for (const Region* region : regions_) {
    const bool is_allowed = is_region_allowed(kind, *region);
    const std::vector<SocketAddress> all = filter_by_family(region->addresses, family);
    const std::vector<SocketAddress> usable = usable_addresses(*region, family, kind.site, tolerated);
    has_family = has_family && (!is_allowed || !all.empty());
    excluded.push_back(usable.empty() && !all.empty());
    may_pin.push_back(is_allowed && !region->draining);
    std::vector<SocketAddress> further;
    // As a fallback, add one address of the nearest other region. Clients pick from a shuffled list, so more
    // addresses would draw too many of them away from the primary region.
    if (const Region* const next =
            kind.adds_next && is_allowed ? nearest_other_region(*region, kind, family) : nullptr)
      further.push_back(usable_addresses(*next, family, kind.site).front());
    if (kind.adds_anycast) std::ranges::copy(filter_by_family(anycast_, family), std::back_inserter(further));
    made.answers.push_back(build_answer(usable.empty() ? all : usable, further));
  }
  if (!has_family) made.answers.clear();
  const std::shared_ptr<const steering::SteeringMap> map = map_excluding_regions(excluded);
  std::shared_ptr<const ClientRouter>& router = routers_[{kind.class_id, excluded}];
  if (router == nullptr) router = std::make_shared<const ClientRouter>(areas_, map, kind.class_id, may_pin);
  made.clients = router;
  const std::uint16_t somewhere =
      map->region_for_client(kind.class_id, geo::nearest_area(geo::Country(), std::nullopt), 0);
  made.fallback_answer = static_cast<std::uint16_t>(kFirstRegion + somewhere);
  return made;
}

// Returns the steering map with the excluded regions treated as dead. Regions and classes keep the order of
// `map_`.
std::shared_ptr<const steering::SteeringMap> GeoDnsAnswerBuilder::map_excluding_regions(
    const Excluded& excluded) {
  if (std::find(excluded.begin(), excluded.end(), true) == excluded.end()) return map_;
  std::shared_ptr<const steering::SteeringMap>& map = maps_[excluded];
  if (map != nullptr) return map;
  control::steering::SteeringSnapshot snapshot = snapshot_;
  for (Region& region : snapshot.regions) {
    if (excluded[*map_->find_region_index(region.name)]) region.health = wire::RegionHealthState::kDead;
  }
  map =
      std::make_shared<const steering::SteeringMap>(control::steering::remove_dead_regions(*map_, snapshot));
  return map;
}

// Returns the nearest other region that accepts clients, or nullptr.
const GeoDnsAnswerBuilder::Region* GeoDnsAnswerBuilder::nearest_other_region(const Region& region,
                                                                             const AnswerKey& kind,
                                                                             int family) const {
  const Region* next = nullptr;
  for (const Region* other : regions_) {
    if (other == &region || !is_region_allowed(kind, *other) || !other->wants_clients()) continue;
    if (next != nullptr && distance(region, *other) >= distance(region, *next)) continue;
    if (!usable_addresses(*other, family, kind.site).empty()) next = other;
  }
  return next;
}

// Builds an answer with the region's own addresses first, in round-robin order, followed by `further`.
dns::EncodedRecordSections GeoDnsAnswerBuilder::build_answer(
    std::vector<SocketAddress> own, const std::vector<SocketAddress>& further) const {
  const auto rotating = static_cast<std::uint16_t>(own.size());
  own.insert(own.end(), further.begin(), further.end());
  dns::AnswerBuilder builder(name_);
  for (const SocketAddress& address : own) {
    builder.add_answer({name_, address.family() == AF_INET ? dns::Type::kA : dns::Type::kAaaa, ttl_s_,
                        std::string(dns::IpBytes::from_sockaddr(address.as_sockaddr()).view())});
  }
  dns::EncodedRecordSections made = builder.finish();
  made.rotated_records = rotating;
  return made;
}

}  // namespace meridian::name_server
