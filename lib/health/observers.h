#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::health {

// A node that may act as an observer of regions.
struct ObserverCandidate {
  std::string name;
  std::string region;
  bool operator==(const ObserverCandidate&) const = default;
};

// Chooses the nodes that probe each region (its observers): at most kMaxPerRegion, from as many other regions
// as possible, so that probe traffic does not grow with the fleet.
// The choice is hash-based, so it is deterministic and changes little when nodes join or leave. The same few
// nodes of each region are always chosen. Each therefore probes several regions, and can distinguish a
// region's outage from its own.
// Edges have one assignment; neighbouring control nodes and name servers have another.
class ObserverAssignment {
 public:
  static constexpr std::size_t kMaxPerRegion = 5;

  explicit ObserverAssignment(std::span<const ObserverCandidate> members);

  // Returns the names of the nodes that probe `region`. The region need not contain any candidate nodes.
  std::vector<std::string> observers_for_region(std::string_view region) const;
  // Returns the regions that the node `member` probes. Considers only regions that contain candidate nodes.
  std::vector<std::string> regions_observed_by(std::string_view member) const;

 private:
  // Names of the candidate nodes in each region, in the order in which they are chosen as observers.
  std::map<std::string, std::vector<std::string>, std::less<>> regions_;
};

}  // namespace meridian::health
