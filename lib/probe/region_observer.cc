#include "lib/probe/region_observer.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "lib/base/version.h"
#include "lib/probe/filtering_resolver.h"
#include "lib/probe/probe_answer.h"
#include "lib/probe/probe_urls.h"

namespace meridian::probe {
namespace {

// Log a warning after this many unanswered probes of a region that has never responded.
constexpr std::uint64_t kProbesBeforeWarning = 10;

using Addresses = std::map<std::string, std::vector<std::string>>;  // URLs by region

// DNS cannot send clients to another port, so an edge behind a region's `addresses` needs the default ports
// of the fleet, whatever it declares.
std::vector<ObservedEdge> with_ports_of_fleet(const ObserverConfig& config) {
  std::vector<std::vector<std::string>> declared;
  declared.reserve(config.edges.size());
  for (const ObservedEdge& edge : config.edges) declared.push_back(edge.addresses);
  const std::vector<std::string> schemes = schemes_of_fleet(declared);
  std::vector<ObservedEdge> edges = config.edges;
  for (ObservedEdge& edge : edges) {
    if (!find_region_addresses(config.region_addresses, edge.region).empty() ||
        !find_region_addresses(config.region_host_names, edge.region).empty())
      edge.addresses = with_default_ports(std::move(edge.addresses), schemes);
  }
  return edges;
}

// Returns the URLs of every region that has edges or addresses. A region whose edges have declared no port,
// or have not joined, is probed at the ports of the other regions.
Addresses probe_urls_by_region(const ObserverConfig& config, const std::vector<ObservedEdge>& edges) {
  Addresses addresses;
  std::vector<std::string> of_fleet;
  for (const ObservedEdge& edge : edges) {
    std::ranges::copy(edge.addresses, std::back_inserter(addresses[edge.region]));
    std::ranges::copy(edge.addresses, std::back_inserter(of_fleet));
  }
  for (const auto& [region, listed] : config.region_addresses) addresses.try_emplace(region);
  for (const auto& [region, listed] : config.region_host_names) addresses.try_emplace(region);
  for (auto& [region, urls] : addresses) {
    const std::vector<SocketAddress> listed = find_region_addresses(config.region_addresses, region);
    const std::vector<std::string> names = find_region_addresses(config.region_host_names, region);
    if (!listed.empty() || !names.empty())
      urls = region_probe_urls(urls.empty() ? of_fleet : urls, listed, names);
  }
  return addresses;
}

// Returns the regions that are assigned to `self`, and `own_region`.
std::vector<std::string> regions_probed_by(const std::string& self, const std::string& own_region,
                                           const std::vector<health::HealthObserverCandidate>& nodes,
                                           const Addresses& regions) {
  const health::ObserverAssignment observers(nodes);
  std::vector<std::string> seen;
  for (const auto& [region, addresses] : regions) {
    const std::vector<std::string> chosen = observers.observers_for_region(region);
    if (region == own_region || std::find(chosen.begin(), chosen.end(), self) != chosen.end())
      seen.push_back(region);
  }
  return seen;
}

std::string make_observer_agent(const RegionHealthObserver::Dependencies& parts, bool serves_clients) {
  return make_user_agent(parts.program) + " (observer " + parts.self + ")" +
         std::string(serves_clients ? kServingObserverMark : "");
}

}  // namespace

RegionHealthObserver::RegionHealthObserver(Dependencies parts)
    : parts_(std::move(parts)),
      context_{parts_.loop, make_observer_agent(parts_, false), nullptr, nullptr},
      requests_timer_(parts_.loop, [this] { probe_early_if_requests_failed(); }),
      connectivity_({parts_.loop, [this] { return probe_results(); }, parts_.client_traffic,
                     [this] {
                       context_.agent = make_observer_agent(parts_, connectivity_.serves_clients());
                       parts_.probed();
                     },
                     [this] {
                       for (const auto& [region, probers] : probers_by_region_)
                         probers.addresses->blame_observer();
                     }}) {}

Result<std::unique_ptr<RegionHealthObserver>> RegionHealthObserver::create(Dependencies parts) {
  std::unique_ptr<RegionHealthObserver> observer(new RegionHealthObserver(std::move(parts)));
  // Skip certificate verification: a region serves many names from arbitrary CAs, and the probe only checks
  // that TLS works.
  TlsClientOptions options;
  options.verify = false;
  auto tls = TlsClientContext::create(options);
  if (!tls) return Failure(tls.error());
  observer->context_.tls = *std::move(tls);
  observer->resolver_ = Resolver::create(observer->parts_.loop, {});
  return observer;
}

RegionHealthObserver::RegionProbers RegionHealthObserver::create_probers(const std::string& region) {
  const auto cannot_probe = [this, region, logged = std::set<std::string>()](const std::string& why) mutable {
    if (logged.size() < RegionProber::kMaxProbed && logged.insert(why).second)
      parts_.logger.warning("cannot observe region " + region + ": " + why);
  };
  const auto probed = [this, region] {
    warn_if_never_reached(region);
    parts_.probed();
  };
  auto sites = std::make_unique<SiteFaultMonitor>(context_, region, parts_.probed);
  const auto answered = [this, region, &sites = *sites](const std::string& url,
                                                        const wire::EdgeHealthHeader& condition,
                                                        const ProbeAnswer& answer) {
    if (parts_.edge_views != nullptr)
      parts_.edge_views->record(region, answer.view, directory_->sites(), context_.rules.interval_ms,
                                parts_.loop.clock().mono_ms());
    return sites.on_probe_response(url, condition, answer.hosts);
  };
  return {std::move(sites),
          std::make_unique<RegionProber>(context_, RegionProber::Callbacks{probed, cannot_probe, answered})};
}

// Logs a warning for a region that has never answered this node's probes. The cause may be a firewall that
// blocks them. This node then cannot detect when the region really fails, and only this warning reveals the
// problem.
void RegionHealthObserver::warn_if_never_reached(const std::string& region) const {
  const RegionProber& watch = *probers_by_region_.find(region)->second.addresses;
  if (!is_node_ || watch.has_ever_succeeded() || watch.probe_counts().silent != kProbesBeforeWarning) return;
  parts_.logger.warning("region " + region + " has never answered this node: " +
                        "unless the region is dead, let the node reach its addresses");
}

void RegionHealthObserver::configure(const ObserverConfig& config) {
  std::vector<health::HealthObserverCandidate> members;
  std::map<std::string, std::vector<std::vector<std::string>>> declared;  // the URLs of each edge, by region
  const std::vector<ObservedEdge> edges = with_ports_of_fleet(config);
  for (const ObservedEdge& edge : edges) {
    members.push_back({edge.name, edge.region});
    declared[edge.region].push_back(edge.addresses);
  }
  Addresses addresses = probe_urls_by_region(config, edges);
  is_node_ = !config.nodes.empty();
  const auto self = std::ranges::find(config.edges, parts_.self, &ObservedEdge::name);
  client_addresses_ = {};
  if (!is_node_ && self != config.edges.end())
    client_addresses_ = sole_probed_hosts(self->addresses, declared[self->region].size() == 1,
                                          config.address_rules.get(), addresses[self->region]);
  for (const health::HealthObserverCandidate& node : config.nodes) {
    if (node.name == parts_.self) own_region_ = node.region;
  }
  const std::vector<std::string> regions =
      regions_probed_by(parts_.self, own_region_, is_node_ ? config.nodes : members, addresses);
  context_.resolver = std::make_shared<FilteringResolver>(*resolver_, config.address_rules);
  context_.rules = config.rules;
  connectivity_.configure(config.origins, context_.resolver, config.own_addresses, config.rules);
  context_.probes_quic = !is_node_;  // Only the reports of edges carry problems.
  directory_ = std::make_shared<const ProbedSiteIndex>(config.sites, addresses);
  std::set<std::string> watched;
  for (const std::string& region : regions) {
    if (addresses[region].empty() || watched.size() == wire::kMaxObservations) continue;
    watched.insert(region);
    RegionProbers& watches = probers_by_region_[region];
    const bool is_new = watches.addresses == nullptr;
    if (is_new) watches = create_probers(region);
    watches.sites->configure(directory_, addresses[region]);
    load_inspector_if_needed(addresses[region], config.ca_file);
    watches.addresses->set_urls(addresses[region], required_probe_urls(addresses[region], declared[region]));
    // Probe a new region at once, because a name server answers no DNS queries until its first probe results
    // are in.
    if (is_new && is_node_) watches.addresses->expedite_all_probes();
  }
  std::erase_if(probers_by_region_, [&](const auto& each) { return !watched.contains(each.first); });
  if (parts_.lost_requests && !requests_timer_.is_armed())
    requests_timer_.arm(context_.rules.interval_ms / 4);
}

// Reading the system's CAs takes tens of milliseconds, which a fleet without TLS does not spend.
void RegionHealthObserver::load_inspector_if_needed(const std::vector<std::string>& urls,
                                                    const std::string& ca_file) {
  const auto is_https = [](const std::string& url) { return url.starts_with("https:"); };
  if ((context_.inspector != nullptr && ca_file == ca_file_) || std::ranges::none_of(urls, is_https)) return;
  auto made = CertificateInspector::create(ca_file_ = ca_file);
  // Only edges need the file, and their outside checks report its absence.
  if (!made) made = CertificateInspector::create("");
  if (!made) return parts_.logger.error("cannot compare certificates: " + made.error().context);
  context_.inspector = *std::move(made);
}

void RegionHealthObserver::probe_early_if_requests_failed() {
  requests_timer_.arm(context_.rules.interval_ms / 4);
  const std::uint64_t lost = parts_.lost_requests();
  if (std::exchange(lost_requests_, lost) == lost) return;
  for (const auto& [region, watches] : probers_by_region_) watches.addresses->expedite_all_probes();
}

wire::ObserverNetwork RegionHealthObserver::network() const {
  wire::ObserverNetwork network = connectivity_.network();
  network.client_addresses = client_addresses_;
  return network;
}

std::vector<health::RegionProbeResults> RegionHealthObserver::probe_results() const {
  std::vector<health::RegionProbeResults> regions;
  regions.reserve(probers_by_region_.size());
  const bool needs_history = is_node_ && !probers_by_region_.contains(own_region_);
  for (const auto& [region, watches] : probers_by_region_)
    regions.push_back(
        {region, watches.addresses->address_probe_results(), region == own_region_, needs_history});
  return regions;
}

std::vector<RegionHealthObserver::RegionStatus> RegionHealthObserver::region_statuses() const {
  const std::vector<health::RegionProbeResults> regions = probe_results();
  const health::AddressFamily unusable = connectivity_.unusable_family(regions);
  std::vector<RegionStatus> seen;
  for (const health::RegionProbeResults& readings : regions) {
    const RegionProbers& watches = probers_by_region_.find(readings.region)->second;
    std::optional<wire::HealthObservation> observation =
        health::summarize_region_probes(readings, unusable, watches.sites->faults());
    if (!observation) continue;
    if (const auto stranded = connectivity_.find_stranded_edges(readings, regions);
        is_node_ && observation->faults && !stranded.empty()) {
      observation->faults->insert(observation->faults->end(), stranded.begin(), stranded.end());
      sort_and_dedup_faults(*observation->faults);
    }
    health::RegionPaths paths = health::summarize_paths(readings, unusable);
    observation->paths = paths.best;
    if (std::ranges::count(readings.addresses, std::string(), &health::AddressProbeResults::host) == 0) {
      for (const health::AddressProbeResults& address : readings.addresses)
        observation->probed.add(address.host);
    }
    observation->worse_ports = std::move(paths.worse_ports);
    const bool is_in_doubt = health::do_probes_contradict_state(readings, observation->state);
    seen.push_back({*std::move(observation), watches.addresses->probe_counts(), is_in_doubt,
                    watches.addresses->has_ever_succeeded(), watches.addresses->blocked_quic_port()});
  }
  return seen;
}

}  // namespace meridian::probe
