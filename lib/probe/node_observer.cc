#include "lib/probe/node_observer.h"

#include <algorithm>
#include <utility>

namespace meridian::probe {
namespace {

// After this long without messages, a neighbour's probes are reassigned to other nodes. Until then, a region
// may lose up to four of its five observers.
constexpr std::int64_t kForgetMs = 60'000;
// A neighbour counts as reachable if its last message is at most this old.
constexpr std::int64_t kLatelyMs = 3 * NeighbourGossip::kBroadcastIntervalMs;

bool has_failure(const std::vector<RegionObserver::RegionStatus>& seen) {
  return std::any_of(seen.begin(), seen.end(), [](const RegionObserver::RegionStatus& each) {
    return each.is_in_doubt || each.observation.state == wire::RegionState::kDead;
  });
}

}  // namespace

Result<std::unique_ptr<NodeObserver>> NodeObserver::create(Options options, Dependencies parts) {
  std::unique_ptr<NodeObserver> observer(new NodeObserver(std::move(options), std::move(parts)));
  NodeObserver* const self = observer.get();
  self->rebalance_probes();
  if (!self->options_.neighbours) return observer;
  const NeighbourGossip::Options& given = *self->options_.neighbours;
  if (auto opened = self->open_neighbours(given.listen, given.seal); !opened) return Failure(opened.error());
  self->set_neighbours(given.addresses);
  return observer;
}

Result<void> NodeObserver::open_neighbours(const SocketAddress& listen, const MessageCipher& seal) {
  neighbours_.reset();
  const auto sight = [this] {
    rebalance_probes();
    return build_local_view();
  };
  auto neighbours = NeighbourGossip::open({options_.self, listen, {}, seal},
                                          {.loop = parts_.loop,
                                           .local_view = sight,
                                           .on_message = [this] { on_neighbour_update(); },
                                           .logger = parts_.logger});
  if (!neighbours) return Failure(neighbours.error());
  neighbours_ = *std::move(neighbours);
  return {};
}

void NodeObserver::set_neighbours(const std::vector<SocketAddress>& addresses) {
  if (neighbours_ != nullptr) neighbours_->set_addresses(addresses);
}

std::set<std::string> NodeObserver::reached_regions() const {
  std::set<std::string> regions;
  for (const RegionObserver::RegionStatus& each :
       thread_.region_statuses().value_or(std::vector<RegionObserver::RegionStatus>())) {
    if (each.was_reached) regions.insert(each.observation.region);
  }
  return regions;
}

NodeObserver::NodeObserver(Options options, Dependencies parts)
    : options_(std::move(options)),
      parts_(std::move(parts)),
      origins_(parts_.loop, [this] { parts_.on_update(); }),
      thread_({.program = options_.program,
               .self = options_.self.name,
               .lost_requests = nullptr,
               .changed =
                   [this, token = cancellation_.token()] {
                     parts_.loop.post([this, token] {
                       if (token.is_cancelled()) return;
                       if (neighbours_ != nullptr) neighbours_->broadcast_view();
                       parts_.on_update();
                     });
                   },
               .logger = parts_.logger}) {}

NodeObserver::~NodeObserver() { thread_.stop(); }

void NodeObserver::on_neighbour_update() {
  rebalance_probes();
  parts_.on_update();
}

void NodeObserver::rebalance_probes() {
  std::vector<health::ObserverCandidate> nodes = {options_.self};
  if (neighbours_ != nullptr) {
    for (const NeighbourGossip::NeighbourReport& each : neighbours_->latest_reports()) {
      if (each.age_ms <= kForgetMs) nodes.push_back(each.member);
    }
  }
  if (nodes == nodes_) return;
  nodes_ = std::move(nodes);
  thread_.set_nodes(nodes_);
}

void NodeObserver::configure(std::optional<ObserverThread::Settings> settings,
                             std::vector<std::string> origins) {
  if (settings) origins_.set_origins(std::move(origins), settings->reach);
  thread_.configure(std::move(settings));
}

wire::HealthView NodeObserver::build_local_view() {
  wire::HealthView sight;
  sight.next_report_within_ms = NeighbourGossip::kBroadcastIntervalMs;
  sight.nodes = 1;
  std::vector<wire::Observation> of_neighbours;
  if (neighbours_ != nullptr) {
    for (const NeighbourGossip::NeighbourReport& each : neighbours_->latest_reports()) {
      if (each.age_ms > kLatelyMs) continue;
      if (each.member.region != options_.self.region) ++sight.nodes;
      of_neighbours.insert(of_neighbours.end(), each.view.regions.begin(), each.view.regions.end());
    }
  }
  const auto seen = thread_.region_statuses();
  if (!seen) return sight;
  std::vector<wire::Observation> reached, unreached;
  bool reaches_region = false;
  for (const RegionObserver::RegionStatus& each : *seen) {
    (each.was_reached ? reached : unreached).push_back(each.observation);
    // A partitioned node loses regions one by one, so a region whose state is in doubt is no proof of
    // connectivity.
    reaches_region =
        reaches_region || (each.observation.region != options_.self.region &&
                           each.observation.state == wire::RegionState::kUp && !each.is_in_doubt);
  }
  sight.regions = unreached_.select_observations(std::move(reached), unreached, of_neighbours,
                                                 parts_.loop.clock().mono_ms());
  if (sight.nodes == 1 && has_failure(*seen)) origins_.check_if_due();
  if (origins_.is_any_reachable() || (options_.trusts_regions && reaches_region)) sight.reaches_origin = true;
  return sight;
}

std::vector<NodeObserver::NodeReport> NodeObserver::collect_reports() {
  std::vector<NodeReport> voices = {{options_.self, build_local_view(), 0}};
  if (neighbours_ == nullptr) return voices;
  for (NeighbourGossip::NeighbourReport& each : neighbours_->latest_reports())
    voices.push_back({std::move(each.member), std::move(each.view), each.age_ms});
  return voices;
}

}  // namespace meridian::probe
