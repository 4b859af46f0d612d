#include "lib/probe/observer.h"

#include <algorithm>
#include <set>
#include <utility>

#include "lib/base/version.h"
#include "lib/probe/allowed_resolver.h"
#include "lib/probe/asked_addresses.h"

namespace meridian::probe {
namespace {

// After so many without an answer the operator is told.
constexpr std::uint64_t kPatientProbes = 10;

using Addresses = std::map<std::string, std::vector<std::string>>;  // by region

// Besides its own region, those that it is chosen for.
std::vector<std::string> seen_by_node(const std::string& self, const std::vector<health::Member>& nodes,
                                      const Addresses& regions) {
  const health::Observers observers(nodes);
  std::vector<std::string> seen;
  for (const auto& [region, addresses] : regions) {
    const std::vector<std::string> chosen = observers.of(region);
    const bool is_own = std::find(nodes.begin(), nodes.end(), health::Member{self, region}) != nodes.end();
    if (is_own || std::find(chosen.begin(), chosen.end(), self) != chosen.end()) seen.push_back(region);
  }
  return seen;
}

}  // namespace

Observer::Observer(Parts parts)
    : parts_(std::move(parts)),
      context_{parts_.loop, user_agent(parts_.program) + " (observer " + parts_.self + ")", nullptr, nullptr},
      requests_timer_(parts_.loop, [this] { look_at_requests(); }) {}

Result<std::unique_ptr<Observer>> Observer::create(Parts parts) {
  std::unique_ptr<Observer> observer(new Observer(std::move(parts)));
  // A region serves many names, and its certificates may be of any authority: that TLS works is what counts.
  TlsClientOptions options;
  options.verify = false;
  auto tls = TlsClientContext::create(options);
  if (!tls) return Failure(tls.error());
  observer->context_.tls = *std::move(tls);
  options.verify_dates = true;
  auto dated_tls = TlsClientContext::create(options);
  if (!dated_tls) return Failure(dated_tls.error());
  observer->context_.dated_tls = *std::move(dated_tls);
  observer->resolver_ = Resolver::create(observer->parts_.loop, {});
  return observer;
}

Observer::Watches Observer::watch(const std::string& region) {
  const auto not_allowed = [this, region, logged = std::set<std::string>()](const std::string& why) mutable {
    if (logged.size() < RegionWatch::kMostProbed && logged.insert(why).second)
      parts_.say("cannot observe region " + region + ": " + why + "; add the address to `allow_origins`");
  };
  const auto probed = [this, region] {
    name_unreached(region);
    parts_.probed();
  };
  auto sites = std::make_unique<SiteWatch>(context_, region, parts_.probed);
  const auto answered = [&sites = *sites](const std::string& url, const wire::EdgeCondition& condition) {
    sites.on_answer(url, condition);
  };
  return {std::move(sites),
          std::make_unique<RegionWatch>(context_, RegionWatch::Callbacks{probed, not_allowed, answered})};
}

// A node that a firewall keeps away from a region will not notice its death, and nobody else knows.
void Observer::name_unreached(const std::string& region) const {
  const RegionWatch& watch = *watches_.find(region)->second.addresses;
  if (!is_node_ || watch.was_good() || watch.counts().silent != kPatientProbes) return;
  parts_.say("region " + region + " has never answered this node: " +
             "unless the region is dead, let the node reach its addresses");
}

void Observer::use(const ObserverOrders& orders) {
  std::vector<health::Member> members;
  Addresses addresses;
  for (const ObservedEdge& edge : orders.edges) {
    members.push_back({edge.name, edge.region});
    std::vector<std::string>& all = addresses[edge.region];
    all.insert(all.end(), edge.addresses.begin(), edge.addresses.end());
  }
  for (auto& [region, urls] : addresses) {
    urls = asked_addresses(urls, of_region(orders.region_addresses, region),
                           of_region(orders.region_host_names, region));
  }
  is_node_ = !orders.nodes.empty();
  const std::vector<std::string> regions = is_node_ ? seen_by_node(parts_.self, orders.nodes, addresses)
                                                    : health::Observers(members).seen_by(parts_.self);
  for (const health::Member& node : orders.nodes) {
    if (node.name == parts_.self) own_region_ = node.region;
  }
  context_.resolver = std::make_shared<AllowedResolver>(*resolver_, orders.reach);
  context_.rules = orders.rules;
  const auto directory = std::make_shared<const SiteDirectory>(orders.sites, addresses);
  std::set<std::string> watched;
  for (const std::string& region : regions) {
    if (addresses[region].empty() || watched.size() == wire::kMostObservations) continue;
    watched.insert(region);
    Watches& watches = watches_[region];
    const bool is_new = watches.addresses == nullptr;
    if (is_new) watches = watch(region);
    watches.sites->use(directory, addresses[region]);
    watches.addresses->use(std::move(addresses[region]));
    // A name server delays its first answer until the regions have been probed.
    if (is_new && is_node_) watches.addresses->hurry();
  }
  std::erase_if(watches_, [&](const auto& each) { return !watched.contains(each.first); });
  if (parts_.lost_requests && !requests_timer_.armed()) requests_timer_.arm(context_.rules.interval_ms / 4);
}

void Observer::look_at_requests() {
  requests_timer_.arm(context_.rules.interval_ms / 4);
  const std::uint64_t lost = parts_.lost_requests();
  if (std::exchange(lost_requests_, lost) == lost) return;
  for (const auto& [region, watches] : watches_) watches.addresses->hurry();
}

std::vector<Observer::Seen> Observer::seen() const {
  std::vector<health::RegionReadings> regions;
  regions.reserve(watches_.size());
  const bool needs_history = is_node_ && !watches_.contains(own_region_);
  for (const auto& [region, watches] : watches_)
    regions.push_back({region, watches.addresses->readings(), region == own_region_, needs_history});
  const health::Family unusable = health::unusable_family(regions);
  std::vector<Seen> seen;
  for (const health::RegionReadings& readings : regions) {
    const Watches& watches = watches_.find(readings.region)->second;
    std::optional<wire::Observation> observation =
        health::observe(readings, unusable, watches.sites->faults());
    if (!observation) continue;
    const bool is_in_doubt = health::is_in_doubt(readings, observation->state);
    seen.push_back(
        {*std::move(observation), watches.addresses->counts(), is_in_doubt, watches.addresses->was_good()});
  }
  return seen;
}

}  // namespace meridian::probe
