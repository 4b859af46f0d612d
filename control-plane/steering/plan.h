#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "control-plane/steering/world.h"
#include "lib/steering/map.h"

namespace meridian::control::steering {

// The clients of every area on their way from one map to the next. Refers to the world.
class TrafficAssignment {
 public:
  using RegionId = SteeringModel::RegionId;

  // Leaves clients where they are, unless that region may not serve them any more: these wait for settle().
  // `ramps`: by region, percent of the clients that it would get if it had never been away.
  TrafficAssignment(const SteeringModel& world, const SteeringMap& before,
                    const std::vector<unsigned>& ramps);

  // Finds a region for all clients that have none.
  void assign_unassigned_clients();
  // Moves clients that could stay, at most kStep parts of an area. False: none has to move, or can.
  bool shift_traffic_once();
  // Moves the clients of a region away as far as others have room. Returns the requests/s that stay.
  double drain_region(RegionId region);

  double region_load(RegionId region) const { return loads_[region]; }
  // As a map has them: with as many clients as possible in their old places.
  std::vector<std::vector<SteeringShare>> shares() const;

 private:
  // The rules by which regions serve a class of sites.
  struct RegionLimits {
    std::vector<bool> is_open;
    std::vector<unsigned> accept_limit;  // so many parts of an area at most
    std::vector<unsigned> retain_limit;  // so many may stay, once they are there
    bool all_dead = false;               // all are dead
  };
  // The clients of one area, for one class.
  struct Cell {
    std::vector<SteeringShare> previous;  // in their old order; kNowhere: the region is gone
    std::vector<SteeringShare> current;   // by region, in no order
    unsigned unassigned = 0;
    unsigned moved = 0;  // in this step
  };
  // Which regions may take clients.
  enum class Candidates : std::uint8_t { kWithinWeight, kHealthy, kAll };
  struct SearchCriteria {
    Candidates among = Candidates::kWithinWeight;
    double max_utilization = 1;  // the share of its capacity up to which a region takes clients
    double nearer_than = std::numeric_limits<double>::infinity();
  };
  // Clients that should move to another region.
  struct CandidateMove {
    double loss = 0;  // how much farther the other region is; those that lose least go first
    std::size_t cell = 0;
    SteeringShare from;
    SearchCriteria search;
  };
  static constexpr RegionId kNowhere = UINT16_MAX;

  RegionLimits make_region_limits(const SteeringModel::SiteClassInfo& of,
                                  const std::vector<unsigned>& ramps) const;
  void import_previous_map(const SteeringMap& before);
  void serve_from_nearest(std::size_t cell);

  geo::AreaId area_of(std::size_t cell) const { return static_cast<geo::AreaId>(cell % world_.area_count()); }
  const RegionLimits& rules_of(std::size_t cell) const { return rules_[cell / world_.area_count()]; }
  double demand_of(std::size_t cell) const {
    return world_.classes()[cell / world_.area_count()].demand[area_of(cell)];
  }
  bool may_serve(std::size_t cell, RegionId region) const;
  // How many parts more the region takes.
  unsigned acceptable_parts(std::size_t cell, RegionId region, const SearchCriteria& search) const;
  std::optional<RegionId> nearest_available_region(std::size_t cell, RegionId except,
                                                   const SearchCriteria& search) const;

  void assign_parts(std::size_t cell, RegionId region, unsigned parts);
  // Sends clients to the nearest regions that take them, and returns how many went.
  unsigned move_parts(std::size_t cell, RegionId from, unsigned parts, const SearchCriteria& search);
  void spread_overload(std::size_t cell);

  std::vector<std::size_t> unassigned_cells(const SearchCriteria& search) const;
  bool enforce_share_limits();
  bool shed_overload(RegionId region);
  bool return_to_nearer_regions();
  // Adds the wish, if any region takes such clients.
  void add_candidate_move(std::vector<CandidateMove>& candidates, std::size_t cell, const SteeringShare& from,
                          const SearchCriteria& search) const;
  // Ends when the region that they leave has this load.
  bool apply_moves(std::vector<CandidateMove> candidates, double down_to);

  const SteeringModel& world_;
  std::vector<RegionLimits> rules_;
  std::vector<Cell> cells_;  // by class, and within it by area
  std::vector<double> loads_;
};

}  // namespace meridian::control::steering
