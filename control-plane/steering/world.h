#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "control-plane/steering/snapshot.h"

namespace meridian::control::steering {

// Where a region lies: as the document says, or in the middle of its country.
std::optional<geo::Coordinates> region_coordinates(const Region& region);

// A snapshot in a canonical order, with values derived from it. Refers to the snapshot.
class SteeringModel {
 public:
  using RegionId = std::uint16_t;

  struct SiteClassInfo {
    RegionConstraint fence;
    std::vector<double> demand;  // by area: requests/s of one part
    std::vector<bool> allows;    // by region
  };

  explicit SteeringModel(const SteeringSnapshot& snapshot);

  // By name.
  const std::vector<const Region*>& regions() const { return regions_; }
  std::optional<RegionId> find_region(std::string_view name) const;
  // By fence, each once. The first one allows all regions, even if every site has a fence.
  const std::vector<SiteClassInfo>& classes() const { return classes_; }
  std::size_t area_count() const { return area_count_; }

  // How far a region is from an area, as a round-trip time in milliseconds: measured or estimated. Below 0
  // where the region is configured to come first.
  double cost_ms(RegionId region, geo::AreaId area) const { return costs_[area * regions_.size() + region]; }
  // All regions, the nearest first.
  std::span<const RegionId> regions_by_cost(geo::AreaId area) const {
    return std::span(regions_by_cost_).subspan(area * regions_.size(), regions_.size());
  }
  // False: the region closest to the area cannot reach this region, so the area's clients presumably cannot
  // either.
  bool is_reachable_from(RegionId region, geo::AreaId area) const {
    return unreachable_.empty() || !unreachable_[area * regions_.size() + region];
  }

 private:
  void init_classes(const SteeringSnapshot& snapshot);
  void init_costs(const SteeringSnapshot& snapshot);
  void init_unreachable();

  std::size_t area_count_;
  std::vector<const Region*> regions_;
  std::vector<SiteClassInfo> classes_;
  std::vector<double> costs_;
  std::vector<RegionId> regions_by_cost_;
  std::vector<bool> unreachable_;  // empty: every region can be reached from everywhere
};

}  // namespace meridian::control::steering
