#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/geo/areas.h"
#include "lib/geo/country.h"
#include "lib/net/address.h"

namespace meridian::steering {

inline constexpr std::size_t kMaxRegions = 1000;
inline constexpr std::size_t kMaxClasses = 64;

// Restricts which regions may serve a site. A region must match both the region list and the country list; an
// empty list matches every region.
struct RegionConstraint {
  std::vector<std::string> regions;
  std::vector<geo::Country> countries;

  bool allows(std::string_view region, geo::Country country) const;
  // Sorts and deduplicates both lists, so that equivalent constraints compare equal.
  void normalize();
  bool operator==(const RegionConstraint&) const = default;
  auto operator<=>(const RegionConstraint&) const = default;
};

// The fraction of one geographic area's clients that is sent to one region.
struct RegionTrafficShare {
  std::uint16_t region = 0;  // index into SteeringMap::regions()
  std::uint16_t parts = 0;   // size of the share, out of SteeringMap::kParts
  bool operator==(const RegionTrafficShare&) const = default;
};

// Maps clients to regions, by geographic area and site class. A site class is the set of sites with the same
// RegionConstraint.
//
// Each area's hash range is divided among the regions. A client's network always hashes to the same point, so
// a map change moves as few clients as possible.
//
// Immutable and thread-safe. Built by control::steering::compute_next_steering_map().
class SteeringMap {
 public:
  static constexpr unsigned kParts = 100;
  using ClassId = std::uint16_t;

  struct Region {
    std::string name;
    // `is_excluded` is true while the region gets no clients because it is dead, slow or returning errors.
    // `back_ms` is the time at which a recovered region starts to get clients again. Its traffic then ramps
    // up gradually.
    bool is_excluded = false;
    std::int64_t back_ms = 0;
    bool operator==(const Region&) const = default;
  };

  // Creates an empty map with no regions and no classes.
  SteeringMap() = default;
  // Creates a map from a table of traffic splits. `cells[site_class * number_of_areas + area]` lists each
  // region's share of that area's clients. The shares in each cell add up to kParts.
  SteeringMap(std::vector<Region> regions, std::vector<RegionConstraint> classes,
              const std::vector<std::vector<RegionTrafficShare>>& cells, std::int64_t stepped_ms);

  // The regions, sorted by name as in the snapshot that the map was made from. Includes regions that serve no
  // clients.
  const std::vector<Region>& regions() const { return regions_; }
  std::optional<std::uint16_t> find_region_index(std::string_view name) const;
  // Returns the region constraint of each site class. The first always exists and allows all regions.
  const std::vector<RegionConstraint>& site_classes() const { return site_classes_; }
  // Returns the ID of the site class with this region constraint, or nullopt if no site had the constraint
  // when the map was built.
  std::optional<ClassId> find_site_class(RegionConstraint constraint) const;

  // Returns how the clients of `area` are split among regions, for the sites of `site_class`. Never empty.
  //
  // Each share covers the next range of network_hash() values, in list order. A region appears more than once
  // if it serves several separate ranges.
  std::span<const RegionTrafficShare> region_shares(ClassId site_class, geo::AreaId area) const;
  // Returns the index of the region that serves a client. `network` comes from network_hash().
  std::uint16_t region_for_client(ClassId site_class, geo::AreaId area, std::uint64_t network) const;

  // Returns when traffic was last shifted between regions in a gradual rebalancing step. Failover away from
  // an excluded region does not update this time.
  std::int64_t last_rebalance_ms() const { return last_rebalance_ms_; }
  // Returns true if both maps send every client to the same region.
  bool has_same_routing(const SteeringMap& other) const;
  bool operator==(const SteeringMap&) const = default;

 private:
  std::vector<Region> regions_;
  std::vector<RegionConstraint> site_classes_;
  std::vector<std::uint32_t> begins_;  // start offset of each cell in `shares_`, plus the end offset
  std::vector<RegionTrafficShare> shares_;
  std::int64_t last_rebalance_ms_ = 0;
};

inline constexpr std::uint8_t kV4NetworkBits = 20;
inline constexpr std::uint8_t kV6NetworkBits = 40;
// Hashes the client's /20 (IPv4) or /40 (IPv6) network, so that all clients in it get the same region.
std::uint64_t network_hash(const SocketAddress& client);
// Hashes the network of a raw 4-byte or 16-byte IP address.
std::uint64_t network_hash(std::string_view address);

// Serializes the map as JSON. Areas and regions are written by name, because releases may define different
// geographic areas. If the text lacks an area, parse_steering_map() routes it like the nearest area in the
// text.
std::string serialize_steering_map(const SteeringMap& map);
[[nodiscard]] Result<SteeringMap> parse_steering_map(std::string_view text);

}  // namespace meridian::steering
