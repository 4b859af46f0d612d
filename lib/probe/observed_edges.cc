#include "lib/probe/observed_edges.h"

#include <set>
#include <string_view>
#include <utility>

namespace meridian::probe {

void ObservedEdges::apply_edge_update(wire::EdgeRecordView edge) {
  if (!edge.has_joined || edge.region.empty()) {
    edges_.erase(edge.name);
    return;
  }
  ObservedEdge& observed = edges_[edge.name];
  observed = {std::move(edge.name), std::move(edge.region), std::move(edge.addresses), edge.is_draining};
}

std::vector<ObservedEdge> ObservedEdges::participating_edges() const {
  std::set<std::string_view> serving;
  for (const auto& [name, edge] : edges_) {
    if (!edge.is_draining) serving.insert(edge.region);
  }
  std::vector<ObservedEdge> edges;
  for (const auto& [name, edge] : edges_) {
    if (!edge.is_draining || !serving.contains(edge.region)) edges.push_back(edge);
  }
  return edges;
}

}  // namespace meridian::probe
