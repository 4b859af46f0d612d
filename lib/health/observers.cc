#include "lib/health/observers.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "lib/base/hash.h"

namespace meridian::health {

ObserverAssignment::ObserverAssignment(std::span<const HealthObserverCandidate> members) {
  for (const HealthObserverCandidate& member : members) {
    if (!member.region.empty()) regions_[member.region].push_back(member.name);
  }
  for (auto& [region, names] : regions_) {
    std::sort(names.begin(), names.end(), [](const std::string& a, const std::string& b) {
      return std::pair(hash_bytes(a), std::string_view(a)) < std::pair(hash_bytes(b), std::string_view(b));
    });
  }
}

std::vector<std::string> ObserverAssignment::observers_for_region(std::string_view region) const {
  std::vector<std::pair<std::uint64_t, const std::vector<std::string>*>> others;
  const std::uint64_t seed = hash_bytes(region);
  for (const auto& [name, members] : regions_) {
    if (name != region) others.emplace_back(hash_bytes(name, seed), &members);
  }
  const std::size_t nearest = std::min(kMaxPerRegion, others.size());
  std::partial_sort(others.begin(), others.begin() + static_cast<std::ptrdiff_t>(nearest), others.end());
  others.resize(nearest);
  std::vector<std::string> chosen;
  // Pick round-robin: one member from each region, then a second from each, and so on.
  for (std::size_t round = 0; !others.empty(); ++round) {
    std::erase_if(others, [round](const auto& other) { return other.second->size() <= round; });
    for (const auto& [hash, members] : others) {
      chosen.push_back((*members)[round]);
      if (chosen.size() == kMaxPerRegion) return chosen;
    }
  }
  return chosen;
}

std::vector<std::string> ObserverAssignment::regions_observed_by(std::string_view member) const {
  std::vector<std::string> seen;
  // Shortcut: a node can be an observer only if it is among the first kMaxPerRegion candidates of its own
  // region.
  const bool may_observe = std::any_of(regions_.begin(), regions_.end(), [member](const auto& region) {
    const std::vector<std::string>& names = region.second;
    const auto end = names.begin() + static_cast<std::ptrdiff_t>(std::min(names.size(), kMaxPerRegion));
    return std::find(names.begin(), end, member) != end;
  });
  if (!may_observe) return seen;
  for (const auto& [region, members] : regions_) {
    const std::vector<std::string> observers = observers_for_region(region);
    if (std::find(observers.begin(), observers.end(), member) != observers.end()) seen.push_back(region);
  }
  return seen;
}

}  // namespace meridian::health
