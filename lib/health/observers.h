#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::health {

// A program that may observe regions.
struct ObserverCandidate {
  std::string name;
  std::string region;
  bool operator==(const ObserverCandidate&) const = default;
};

// The observers of each region, from one group: at most kMost, from as many other regions as possible, so
// that probes do not grow with the fleet. Chosen by hash: the same members always give the same
// choice, and a small change of the group changes little. In each region the same few members do all the
// observing. So an observer sees several regions, and can tell whether one of them is lost or the observer
// itself is. The edges are one group; control nodes and name servers that are neighbours are another one.
class ObserverAssignment {
 public:
  static constexpr std::size_t kMaxPerRegion = 5;

  explicit ObserverAssignment(std::span<const ObserverCandidate> members);

  // Names of members. The region itself need not have any.
  std::vector<std::string> observers_of(std::string_view region) const;
  // Names of regions that have members.
  std::vector<std::string> regions_observed_by(std::string_view member) const;

 private:
  // The members of each region, in the order in which they are chosen.
  std::map<std::string, std::vector<std::string>, std::less<>> regions_;
};

}  // namespace meridian::health
