#include "edge/health/probed_edge_tracker.h"

namespace meridian::edge {

void ProbedEdgeTracker::on_snapshot(std::uint64_t, const SnapshotSections& members, bool) {
  edges_.clear();
  for (const auto& [name, text] : members) {
    if (name != "edges") continue;
    const Result<wire::Json> json = wire::Json::parse(text, snapshot_json_limits());
    for (std::size_t i = 0; json && i < json->items().size(); ++i)
      edges_.apply_edge_update(wire::parse_edge_record_view(json->items()[i]));
  }
  changed_(edges_.participating_edges());
}

void ProbedEdgeTracker::on_delta(const wire::ControlStreamEvent& delta) {
  if (delta.kind != "edge") return;
  const Result<wire::Json> json = wire::Json::parse(delta.body, snapshot_json_limits());
  if (!json) return;
  edges_.apply_edge_update(wire::parse_edge_record_view(*json));
  changed_(edges_.participating_edges());
}

}  // namespace meridian::edge
