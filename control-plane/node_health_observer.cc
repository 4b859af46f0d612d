#include "control-plane/node_health_observer.h"

#include <algorithm>
#include <utility>

#include "lib/probe/observed_edges.h"

namespace meridian::control {
namespace {

wire::EdgeRecordView to_edge_record_view(const EdgeRecord& record) {
  wire::EdgeRecordView edge;
  edge.name = record.name;
  edge.region = record.region;
  edge.addresses = record.addresses;
  edge.is_draining = record.draining;
  edge.has_joined = record.has_joined();
  return edge;
}

}  // namespace

Result<std::unique_ptr<NodeHealthObserver>> NodeHealthObserver::create(const config::ControlConfig& config,
                                                                       Dependencies parts) {
  std::unique_ptr<NodeHealthObserver> votes(new NodeHealthObserver(std::move(parts)));
  auto observer = create_node_observer(
      "meridian-control", *config.observe, config.observe->secret_file,
      {.loop = votes->parts_.loop, .on_update = votes->parts_.on_update, .logger = votes->parts_.logger});
  if (!observer) return Failure(observer.error());
  votes->observer_ = *std::move(observer);
  votes->parts_.log.add_observer(*votes);
  votes->update_probed_edges(*votes->parts_.log.state());
  return votes;
}

NodeHealthObserver::NodeHealthObserver(Dependencies parts) : parts_(std::move(parts)) {}

NodeHealthObserver::~NodeHealthObserver() { parts_.log.remove_observer(*this); }

void NodeHealthObserver::on_entries_applied(const std::shared_ptr<const ClusterState>& state,
                                            std::span<const LogEntry> entries) {
  const bool has_edge =
      std::any_of(entries.begin(), entries.end(), [](const LogEntry& entry) { return entry.kind == "edge"; });
  if (has_edge) update_probed_edges(*state);
}

void NodeHealthObserver::update_probed_edges(const ClusterState& state) {
  probe::ObservedEdges edges;
  for (const auto& [name, record] : state.membership().edges())
    edges.apply_edge_update(to_edge_record_view(record));
  observer_->set_edges(edges.participating_edges());
}

void NodeHealthObserver::report_metrics(stats::MetricSink& scrape) const {
  if (observer_->gossip() == nullptr) return;
  for (const auto& [address, is_heard] : observer_->gossip()->liveness_by_address())
    scrape.report_value(stats::SourcedMetric::kControlNeighbours, is_heard ? 1 : 0, {address});
}

}  // namespace meridian::control
