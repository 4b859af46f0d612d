#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::health {

// A node that may act as an observer of regions.
struct HealthObserverCandidate {
  std::string name;
  std::string region;
  bool operator==(const HealthObserverCandidate&) const = default;
};

// Chooses the observers of each region: the nodes that send health probes to it. A region has at most
// kMaxPerRegion observers, so that probe traffic does not grow with the fleet. They come from as many other
// regions as possible.
//
// The choice is hash-based, so it is deterministic and changes little when nodes join or leave. Every region
// supplies the same few nodes as observers. Each of them therefore probes several regions, and can tell a
// remote outage from its own.
//
// One instance chooses among the edges, and a separate one among neighbouring control nodes and name servers.
class ObserverAssignment {
 public:
  static constexpr std::size_t kMaxPerRegion = 5;

  explicit ObserverAssignment(std::span<const HealthObserverCandidate> members);

  // Returns the names of the nodes that probe `region`. The region need not contain any candidate nodes.
  std::vector<std::string> observers_for_region(std::string_view region) const;
  // Returns the regions that the node `member` probes. Considers only the regions of the nodes passed to the
  // constructor.
  std::vector<std::string> regions_observed_by(std::string_view member) const;

 private:
  // Names of the candidate nodes in each region, in the order in which they are chosen as observers.
  std::map<std::string, std::vector<std::string>, std::less<>> regions_;
};

}  // namespace meridian::health
