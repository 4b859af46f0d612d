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

// The regions that may serve a site: those that both lists allow. An empty list allows all.
struct RegionConstraint {
  std::vector<std::string> regions;
  std::vector<geo::Country> countries;

  bool allows(std::string_view region, geo::Country country) const;
  // Makes equal fences equal values.
  void normalize();
  bool operator==(const RegionConstraint&) const = default;
  auto operator<=>(const RegionConstraint&) const = default;
};

// A part of the clients of one area.
struct SteeringShare {
  std::uint16_t region = 0;  // an index of Map::regions()
  std::uint16_t parts = 0;   // of Map::kParts
  bool operator==(const SteeringShare&) const = default;
};

// Says for each class of sites and each area which regions serve it. A client's network has a fixed place
// among the parts of its area, so that a change of the map moves just the clients that it has to move.
// Immutable; any thread. Made by control::steering::next().
class SteeringMap {
 public:
  static constexpr unsigned kParts = 100;
  using ClassId = std::uint16_t;

  struct Region {
    std::string name;
    // State that next() remembers. A region that was ill or dead gets no clients before `back_ms`, and then
    // few at first.
    bool is_out = false;
    std::int64_t back_ms = 0;
    bool operator==(const Region&) const = default;
  };

  // A map without any region, and so without any class.
  SteeringMap() = default;
  // `cells`: by class, and within it by area. The parts of each sum up to kParts.
  SteeringMap(std::vector<Region> regions, std::vector<RegionConstraint> classes,
              const std::vector<std::vector<SteeringShare>>& cells, std::int64_t stepped_ms);

  // The regions, sorted by name as in the snapshot that the map was made from. Includes regions that serve no
  // clients.
  const std::vector<Region>& regions() const { return regions_; }
  std::optional<std::uint16_t> find_region_index(std::string_view name) const;
  // The first one allows all regions, and is always there.
  const std::vector<RegionConstraint>& classes() const { return classes_; }
  // Returns nullopt if no site had this fence when the map was made.
  std::optional<ClassId> find_site_class(RegionConstraint constraint) const;

  // Never empty. A region may come more than once, as the order decides who gets which.
  std::span<const SteeringShare> shares(ClassId of, geo::AreaId area) const;
  // `network`: by network_hash().
  std::uint16_t region_for(ClassId of, geo::AreaId area, std::uint64_t network) const;

  // The last time that the map moved clients whose move could have waited.
  std::int64_t last_rebalance_ms() const { return last_rebalance_ms_; }
  // Whether this map sends every client to the same region as the other one.
  bool has_same_routing(const SteeringMap& other) const;
  bool operator==(const SteeringMap&) const = default;

 private:
  std::vector<Region> regions_;
  std::vector<RegionConstraint> classes_;
  std::vector<std::uint32_t> begins_;  // in shares_, of each cell; and the end
  std::vector<SteeringShare> shares_;
  std::int64_t last_rebalance_ms_ = 0;
};

inline constexpr std::uint8_t kV4NetworkBits = 20;
inline constexpr std::uint8_t kV6NetworkBits = 40;
// Returns the same value for all clients in a network of that size, which therefore get the same region.
std::uint64_t network_hash(const SocketAddress& client);
// The same for the 4 or 16 bytes of an address.
std::uint64_t network_hash(std::string_view address);

// As JSON. Areas and regions are written by name, so that releases with other areas understand each other: an
// area that the text lacks is served as the nearest one that it has.
std::string to_text(const SteeringMap& map);
[[nodiscard]] Result<SteeringMap> parse_map(std::string_view text);

}  // namespace meridian::steering
