#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/wire/edge_record_view.h"

namespace meridian::probe {

// The properties of an edge that are needed to probe its region.
struct ObservedEdge {
  std::string name;
  std::string region;
  std::vector<std::string> addresses;  // URLs at which clients reach the edge
  bool is_draining = false;
  bool operator==(const ObservedEdge&) const = default;
};

// Tracks the edges that take part in health checking: all that have joined and are not draining. If all edges
// of a region are draining, they still take part, so that the region's verdict stays current.
class ObservedEdges {
 public:
  void clear() { edges_.clear(); }
  void apply_edge_update(wire::EdgeRecordView edge);
  // Returns the participating edges, sorted by name.
  std::vector<ObservedEdge> participating_edges() const;

 private:
  std::map<std::string, ObservedEdge> edges_;
};

}  // namespace meridian::probe
