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

// Assigns observers to regions from one group of nodes: at most kMaxPerRegion per region, from as many other
// regions as possible, so that probe traffic does not grow with the fleet. The choice is hash-based, so it is
// deterministic and changes little when the group changes. The same few members of each region do all its
// observing, so an observer probes several regions and can distinguish a region's outage from its own. The
// edges form one group; neighbouring control nodes and name servers form another.
class ObserverAssignment {
 public:
  static constexpr std::size_t kMaxPerRegion = 5;

  explicit ObserverAssignment(std::span<const ObserverCandidate> members);

  // Returns the names of the members that observe `region`. The region need not have members itself.
  std::vector<std::string> observers_for_region(std::string_view region) const;
  // Returns the regions that `member` observes, among those that have members.
  std::vector<std::string> regions_observed_by(std::string_view member) const;

 private:
  // The members of each region, in the order in which they are chosen.
  std::map<std::string, std::vector<std::string>, std::less<>> regions_;
};

}  // namespace meridian::health
