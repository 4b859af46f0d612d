#pragma once

#include <map>
#include <string>
#include <vector>

#include "lib/wire/followed_edge.h"

namespace meridian::probe {

// The facts about an edge that an observer of its region needs.
struct ObservedEdge {
  std::string name;
  std::string region;
  std::vector<std::string> addresses;  // where clients reach it
  bool is_draining = false;
  bool operator==(const ObservedEdge&) const = default;
};

// Follows which edges take part in observing: all that have joined and do not drain. If all edges of a region
// drain, they still take part, so that the region's verdict stays current.
class ObservedEdges {
 public:
  void clear() { edges_.clear(); }
  void apply_edge_update(wire::EdgeRecordView edge);
  // By name.
  std::vector<ObservedEdge> participating_edges() const;

 private:
  std::map<std::string, ObservedEdge> edges_;
};

}  // namespace meridian::probe
