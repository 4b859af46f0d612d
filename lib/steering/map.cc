#include "lib/steering/map.h"

#include <algorithm>
#include <utility>

#include "lib/base/check.h"
#include "lib/base/hash.h"

namespace meridian::steering {

SteeringMap::SteeringMap(std::vector<Region> regions, std::vector<RegionConstraint> classes,
                         const std::vector<std::vector<RegionTrafficShare>>& cells, std::int64_t stepped_ms)
    : regions_(std::move(regions)), site_classes_(std::move(classes)), last_rebalance_ms_(stepped_ms) {
  CHECK(cells.size() == site_classes_.size() * geo::all_areas().size());
  for (const std::vector<RegionTrafficShare>& cell : cells) {
    begins_.push_back(static_cast<std::uint32_t>(shares_.size()));
    shares_.insert(shares_.end(), cell.begin(), cell.end());
  }
  begins_.push_back(static_cast<std::uint32_t>(shares_.size()));
}

std::optional<std::uint16_t> SteeringMap::find_region_index(std::string_view name) const {
  const auto found =
      std::lower_bound(regions_.begin(), regions_.end(), name,
                       [](const Region& region, std::string_view n) { return region.name < n; });
  if (found == regions_.end() || found->name != name) return std::nullopt;
  return static_cast<std::uint16_t>(found - regions_.begin());
}

std::optional<SteeringMap::ClassId> SteeringMap::find_site_class(RegionConstraint constraint) const {
  constraint.normalize();
  const auto found = std::lower_bound(site_classes_.begin(), site_classes_.end(), constraint);
  if (found == site_classes_.end() || *found != constraint) return std::nullopt;
  return static_cast<ClassId>(found - site_classes_.begin());
}

std::span<const RegionTrafficShare> SteeringMap::region_shares(ClassId site_class, geo::AreaId area) const {
  const std::size_t cell = site_class * geo::all_areas().size() + area;
  return std::span(shares_).subspan(begins_[cell], begins_[cell + 1] - begins_[cell]);
}

std::uint16_t SteeringMap::region_for_client(ClassId site_class, geo::AreaId area,
                                             std::uint64_t network) const {
  const std::span<const RegionTrafficShare> all = region_shares(site_class, area);
  std::uint64_t place = (network >> 32U) * kParts >> 32U;
  for (const RegionTrafficShare& share : all) {
    if (place < share.parts) return share.region;
    place -= share.parts;
  }
  return all.back().region;
}

bool SteeringMap::has_same_routing(const SteeringMap& other) const {
  const auto has_same_name = [](const Region& a, const Region& b) { return a.name == b.name; };
  return std::equal(regions_.begin(), regions_.end(), other.regions_.begin(), other.regions_.end(),
                    has_same_name) &&
         site_classes_ == other.site_classes_ && begins_ == other.begins_ && shares_ == other.shares_;
}

bool RegionConstraint::allows(std::string_view region, geo::Country country) const {
  return (regions.empty() || std::find(regions.begin(), regions.end(), region) != regions.end()) &&
         (countries.empty() || std::find(countries.begin(), countries.end(), country) != countries.end());
}

void RegionConstraint::normalize() {
  std::sort(regions.begin(), regions.end());
  regions.erase(std::unique(regions.begin(), regions.end()), regions.end());
  std::sort(countries.begin(), countries.end());
  countries.erase(std::unique(countries.begin(), countries.end()), countries.end());
}

std::uint64_t network_hash(const SocketAddress& client) {
  if (client.family() == AF_INET6) {
    const auto& v6 = reinterpret_cast<const sockaddr_in6*>(client.as_sockaddr())->sin6_addr;
    return network_hash(std::string_view(reinterpret_cast<const char*>(&v6), sizeof v6));
  }
  const auto& v4 = reinterpret_cast<const sockaddr_in*>(client.as_sockaddr())->sin_addr;
  return network_hash(std::string_view(reinterpret_cast<const char*>(&v4), sizeof v4));
}

std::uint64_t network_hash(std::string_view address) {
  static_assert(kV4NetworkBits == 20 && kV6NetworkBits % 8 == 0);
  constexpr std::string_view kMappedPrefix("\0\0\0\0\0\0\0\0\0\0\xFF\xFF", 12);
  if (address.starts_with(kMappedPrefix)) address.remove_prefix(kMappedPrefix.size());
  if (address.size() != 4) return hash_bytes(address.substr(0, kV6NetworkBits / 8));
  const char network[] = {address[0], address[1],
                          static_cast<char>(static_cast<unsigned char>(address[2]) & 0xF0U)};
  return hash_bytes({network, sizeof network});
}

}  // namespace meridian::steering
