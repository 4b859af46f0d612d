#include "lib/probe/node_health_observer.h"

#include <algorithm>
#include <utility>

#include "lib/health/sparse_arrivals.h"

namespace meridian::probe {
namespace {

// If a neighbour sends nothing for this long, the regions that it probed are reassigned to other nodes. Each
// region is assigned to at most five nodes, so until then up to four of a region's observers may be silent.
constexpr std::int64_t kNeighbourExpiryMs = 60'000;
// A neighbour counts as reachable if its last message is at most this old.
constexpr std::int64_t kReachableWithinMs = 3 * NeighbourGossip::kBroadcastIntervalMs;

// The addresses that answer remain evidence for their region.
void withhold_failures(const std::set<std::string>& regions, wire::ObserverHealthReport& view) {
  std::erase_if(view.regions, [&](const auto& each) {
    return regions.contains(each.region) && each.state != wire::RegionHealthState::kUp;
  });
  for (wire::HealthObservation& each : view.regions) {
    if (!regions.contains(each.region) || !each.faults) continue;
    for (wire::AddressFault& fault : std::exchange(*each.faults, {})) {
      if (std::ranges::count(each.abstains, fault.address) == 0)
        each.abstains.push_back(std::move(fault.address));
    }
  }
}

// Returns the ports of one edge that serves clients, for neighbours that hear only the region's accusers.
std::vector<wire::PortPaths> served_ports(const std::string& region,
                                          const std::vector<GossipingHealthObserver::NodeReport>& edges) {
  const auto is_served = [](const wire::PortPaths& port) {
    return std::ranges::any_of(port.paths, health::are_served);
  };
  for (const auto& [edge, view, age_ms] : edges) {
    if (edge.region == region && view.network && !view.has_lost_fetches() && age_ms <= kReachableWithinMs &&
        std::ranges::any_of(view.network->client_ports, is_served))
      return view.network->client_ports;
  }
  return {};
}

bool are_edges_closed(const std::string& region, std::size_t family,
                      const std::vector<GossipingHealthObserver::NodeReport>& edges) {
  const auto is_served = [family](const wire::PortPaths& port) {
    return health::are_served(port.paths[family]);
  };
  return std::ranges::none_of(served_ports(region, edges), is_served) &&
         std::ranges::any_of(edges, [&](const auto& each) {
           return each.member.region == region && each.age_ms <= kReachableWithinMs && each.view.network &&
                  each.view.network->is_closed[family];
         });
}

}  // namespace

Result<std::unique_ptr<GossipingHealthObserver>> GossipingHealthObserver::create(Options options,
                                                                                 Dependencies parts) {
  std::unique_ptr<GossipingHealthObserver> observer(
      new GossipingHealthObserver(std::move(options), std::move(parts)));
  GossipingHealthObserver* const self = observer.get();
  self->rebalance_probes();
  if (!self->options_.neighbours) return observer;
  const NeighbourGossip::Options& given = *self->options_.neighbours;
  if (auto opened = self->open_gossip_socket(given.listen, given.cipher); !opened)
    return Failure(opened.error());
  self->set_neighbours(given.addresses);
  return observer;
}

Result<void> GossipingHealthObserver::open_gossip_socket(const SocketAddress& listen,
                                                         const GossipMessageCipher& cipher) {
  gossip_.reset();
  add_own_address(listen);
  const auto local_view = [this] {
    rebalance_probes();
    wire::ObserverHealthReport view = build_local_health_view();
    withhold_failures(withheld_, view);
    if (view.network) {
      const std::string own = options_.self.region != options_.self.name
                                  ? options_.self.region
                                  : view.network->location.value_or("");
      const std::vector<NodeReport> edges = collect_edge_reports();
      if (withheld_.contains(own)) view.network->client_ports = served_ports(own, edges);
      view.network->is_closed = {are_edges_closed(own, 0, edges), are_edges_closed(own, 1, edges)};
    }
    return view;
  };
  auto neighbours = NeighbourGossip::open({options_.self, listen, {}, cipher},
                                          {.loop = parts_.loop,
                                           .local_view = local_view,
                                           .on_message = [this] { on_neighbour_update(); },
                                           .logger = parts_.logger,
                                           .platform = parts_.platform,
                                           .local_zone = [this] { return zone_; }});
  if (!neighbours) return Failure(neighbours.error());
  gossip_ = *std::move(neighbours);
  return {};
}

void GossipingHealthObserver::set_neighbours(const std::vector<SocketAddress>& addresses) {
  if (gossip_ != nullptr) gossip_->set_neighbour_addresses(addresses);
}

std::set<std::string> GossipingHealthObserver::reached_regions() const {
  std::set<std::string> regions;
  for (const RegionHealthObserver::RegionStatus& each :
       thread_.region_statuses().value_or(std::vector<RegionHealthObserver::RegionStatus>())) {
    if (each.was_reached) regions.insert(each.observation.region);
  }
  return regions;
}

GossipingHealthObserver::GossipingHealthObserver(Options options, Dependencies parts)
    : options_(std::move(options)),
      parts_(std::move(parts)),
      thread_({.program = options_.program,
               .self = options_.self.name,
               .lost_requests = nullptr,
               .changed =
                   [this, token = cancellation_.token()] {
                     parts_.loop.post([this, token] {
                       if (token.is_cancelled()) return;
                       parts_.on_update();
                       if (gossip_ != nullptr) gossip_->broadcast_observations();
                       if (parts_.on_own_view_changed) parts_.on_own_view_changed();
                     });
                   },
               .logger = parts_.logger,
               .loop = parts_.platform.probe_loop}) {}

GossipingHealthObserver::~GossipingHealthObserver() { thread_.stop(); }

void GossipingHealthObserver::on_neighbour_update() {
  rebalance_probes();
  parts_.on_update();
}

void GossipingHealthObserver::rebalance_probes() {
  std::vector<health::HealthObserverCandidate> nodes = {options_.self};
  if (gossip_ != nullptr) {
    for (const NeighbourGossip::NeighbourReport& each : gossip_->latest_reports()) {
      if (each.age_ms <= kNeighbourExpiryMs) nodes.push_back(each.member);
    }
  }
  if (nodes == nodes_) return;
  nodes_ = std::move(nodes);
  thread_.set_observer_nodes(nodes_);
}

wire::ObserverHealthReport GossipingHealthObserver::build_local_health_view() {
  wire::ObserverHealthReport local_view;
  local_view.next_report_within_ms = NeighbourGossip::kBroadcastIntervalMs;
  local_view.nodes = 1;
  std::vector<wire::HealthObservation> of_neighbours;
  if (gossip_ != nullptr) {
    for (const NeighbourGossip::NeighbourReport& each : gossip_->latest_reports()) {
      if (each.age_ms > kReachableWithinMs) continue;
      if (each.member.region != options_.self.region) ++local_view.nodes;
      of_neighbours.insert(of_neighbours.end(), each.view.regions.begin(), each.view.regions.end());
    }
  }
  const auto seen = thread_.region_statuses();
  if (!seen) return local_view;
  std::vector<wire::HealthObservation> reached, unreached;
  for (const RegionHealthObserver::RegionStatus& each : *seen)
    (each.was_reached ? reached : unreached).push_back(each.observation);
  local_view.regions = unreached_.observations_to_report(std::move(reached), unreached, of_neighbours,
                                                         parts_.loop.clock().mono_ms());
  local_view.network = thread_.network();
  return local_view;
}

std::vector<GossipingHealthObserver::NodeReport> GossipingHealthObserver::collect_health_reports() {
  std::vector<NodeReport> reports = {{options_.self, build_local_health_view(), 0}};
  if (gossip_ == nullptr) return reports;
  for (NeighbourGossip::NeighbourReport& each : gossip_->latest_reports())
    reports.push_back({std::move(each.member), std::move(each.view), each.age_ms});
  return reports;
}

std::vector<GossipingHealthObserver::NodeReport> GossipingHealthObserver::collect_edge_reports() const {
  const std::int64_t now_ms = parts_.loop.clock().mono_ms();
  std::vector<NodeReport> reports;
  for (auto& [edge, region, view, received_ms] : thread_.edge_views().recent_views(now_ms))
    reports.push_back({{std::move(edge), std::move(region)}, std::move(view), now_ms - received_ms});
  return reports;
}

}  // namespace meridian::probe
