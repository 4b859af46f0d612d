#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "control-plane/steering/steering_model.h"
#include "lib/steering/map.h"

namespace meridian::control::steering {

// The working assignment of each geographic area's clients to regions, while the next steering map is
// computed. Each area's traffic is divided into SteeringMap::kParts equal parts. The SteeringModel must
// outlive this object.
class TrafficAssignment {
 public:
  using RegionId = SteeringModel::RegionId;

  // Keeps clients in their previous region if it may still serve them; the others stay unassigned until
  // assign_unassigned_clients(). `ramps` gives each region's slow-start percentage, where 100 means its full
  // share of clients.
  TrafficAssignment(const SteeringModel& model, const SteeringMap& before,
                    const std::vector<unsigned>& ramps);

  // Assigns a region to all clients that have none.
  void assign_unassigned_clients();
  // Performs one gradual traffic shift of at most kMaxPartsPerStep parts per area. Returns false if no
  // clients moved.
  bool run_rebalancing_step();
  // Moves a region's clients away, as far as other regions have capacity. Returns the requests/s that remain.
  double drain_region(RegionId region);

  double region_load(RegionId region) const { return loads_[region]; }
  // Returns the assignment in the steering map's format. As many parts of each area as possible keep their
  // previous region, so that few clients move.
  std::vector<std::vector<SteeringShare>> shares() const;

 private:
  // Per-region limits for serving one class of sites.
  struct RegionLimits {
    std::vector<bool> is_open;
    std::vector<unsigned> accept_limit;  // per region: maximum parts of an area that it accepts
    std::vector<unsigned> retain_limit;  // per region: maximum parts of an area that may stay once assigned
    bool all_dead = false;               // true if all allowed regions are dead
  };
  // The assignment of one area's clients for one class of sites.
  struct Cell {
    // The area's shares in the previous map, in their old order. kNowhere marks a region that no longer
    // exists.
    std::vector<SteeringShare> previous;
    std::vector<SteeringShare> current;  // current shares, one per region, unordered
    unsigned unassigned = 0;
    unsigned moved = 0;  // number of the area's traffic parts moved in the current step
  };
  // Selects which regions are candidates for receiving clients.
  enum class Candidates : std::uint8_t { kWithinWeight, kHealthy, kAll };
  struct SearchCriteria {
    Candidates among = Candidates::kWithinWeight;
    double max_utilization = 1;  // fraction of its capacity up to which a region accepts clients
    double nearer_than = std::numeric_limits<double>::infinity();
  };
  // Clients that should move to another region.
  struct CandidateMove {
    double loss = 0;  // added RTT at the other region; moves with the smallest increase go first
    std::size_t cell = 0;
    SteeringShare from;
    SearchCriteria search;
  };
  static constexpr RegionId kNowhere = UINT16_MAX;

  RegionLimits make_region_limits(const SteeringModel::SiteClassInfo& of,
                                  const std::vector<unsigned>& ramps) const;
  void import_previous_map(const SteeringMap& before);
  void assign_to_nearest_region(std::size_t cell);

  geo::AreaId cell_area(std::size_t cell) const {
    return static_cast<geo::AreaId>(cell % model_.area_count());
  }
  const RegionLimits& cell_region_limits(std::size_t cell) const {
    return rules_[cell / model_.area_count()];
  }
  double cell_demand_per_part(std::size_t cell) const {
    return model_.classes()[cell / model_.area_count()].demand[cell_area(cell)];
  }
  bool can_region_serve_cell(std::size_t cell, RegionId region) const;
  // Returns how many more traffic parts of the cell (one area and site class) the region can accept.
  unsigned free_capacity_in_parts(std::size_t cell, RegionId region, const SearchCriteria& search) const;
  std::optional<RegionId> nearest_available_region(std::size_t cell, RegionId except,
                                                   const SearchCriteria& search) const;

  void assign_traffic_parts(std::size_t cell, RegionId region, unsigned parts);
  // Moves up to `parts` traffic parts of a cell from region `from` to the nearest regions that accept them.
  // Returns the number of parts moved.
  unsigned move_traffic_parts(std::size_t cell, RegionId from, unsigned parts, const SearchCriteria& search);
  void spread_overload(std::size_t cell);

  std::vector<std::size_t> cells_with_unassigned_traffic(const SearchCriteria& search) const;
  bool enforce_share_limits();
  bool shed_overload(RegionId region);
  bool return_to_nearer_regions();
  // Adds a candidate move, if any region would accept these clients.
  void add_candidate_move(std::vector<CandidateMove>& candidates, std::size_t cell, const SteeringShare& from,
                          const SearchCriteria& search) const;
  // Performs the moves, stopping when the source region's load has fallen to `down_to`. Returns true if any
  // clients moved.
  bool apply_candidate_moves(std::vector<CandidateMove> candidates, double down_to);

  const SteeringModel& model_;
  std::vector<RegionLimits> rules_;
  std::vector<Cell> cells_;  // one cell per site class and area, indexed by site class first
  std::vector<double> loads_;
};

}  // namespace meridian::control::steering
