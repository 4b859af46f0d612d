#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "control-plane/steering/snapshot.h"

namespace meridian::control::steering {

// Returns the region's configured coordinates, or else the centre of its country.
std::optional<geo::Coordinates> region_coordinates(const Region& region);

// A canonically ordered view of a steering snapshot, with the derived RTT and reachability matrices. The
// snapshot must outlive this object.
class SteeringModel {
 public:
  using RegionId = std::uint16_t;

  struct SiteClassInfo {
    RegionConstraint region_constraint;
    // Per area: requests/s of one part, which is 1/SteeringMap::kParts of the area's traffic.
    std::vector<double> demand;
    std::vector<bool> allows;  // indexed by region: true if it may serve these sites
  };

  explicit SteeringModel(const SteeringSnapshot& snapshot);

  // Returns the regions, sorted by name.
  const std::vector<const Region*>& regions() const { return regions_; }
  std::optional<RegionId> find_region(std::string_view name) const;
  // Returns the site classes, sorted. A class groups the sites that may be served from the same regions. The
  // first class always allows all regions, even if no site belongs to it.
  const std::vector<SiteClassInfo>& site_classes() const { return classes_; }
  std::size_t area_count() const { return area_count_; }

  // Returns the measured or estimated RTT between a region and an area, in milliseconds. Negative if the
  // region is configured as preferred for the area.
  double rtt_cost_ms(RegionId region, geo::AreaId area) const {
    return costs_[area * regions_.size() + region];
  }
  // Returns all regions, sorted by RTT from `area`, nearest first.
  std::span<const RegionId> regions_by_rtt(geo::AreaId area) const {
    return std::span(regions_by_rtt_).subspan(area * regions_.size(), regions_.size());
  }
  // Returns false if the region closest to the area cannot reach `region`, in which case the area's clients
  // presumably cannot either.
  bool is_reachable_from(RegionId region, geo::AreaId area) const {
    return unreachable_.empty() || !unreachable_[area * regions_.size() + region];
  }

 private:
  void init_site_classes(const SteeringSnapshot& snapshot);
  void init_rtt_matrix(const SteeringSnapshot& snapshot);
  void init_reachability_matrix();

  std::size_t area_count_;
  std::vector<const Region*> regions_;
  std::vector<SiteClassInfo> classes_;
  std::vector<double> costs_;
  std::vector<RegionId> regions_by_rtt_;
  // Area-by-region matrix: true if the area's clients cannot reach the region. Empty if all are reachable.
  std::vector<bool> unreachable_;
};

}  // namespace meridian::control::steering
