#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <vector>

#include "control-plane/steering/world.h"
#include "lib/steering/map.h"

namespace meridian::control::steering {

// The clients of every area on their way from one map to the next. Refers to the world.
class Plan {
 public:
  using RegionId = World::RegionId;

  // Leaves clients where they are, unless that region may not serve them any more: these wait for settle().
  // `ramps`: by region, percent of the clients that it would get if it had never been away.
  Plan(const World& world, const Map& before, const std::vector<unsigned>& ramps);

  // Finds a region for all clients that have none.
  void settle();
  // Moves clients that could stay, at most kStep parts of an area. False: none has to move, or can.
  bool step();
  // Moves the clients of a region away as far as others have room. Returns the requests/s that stay.
  double drain(RegionId region);

  double load(RegionId region) const { return loads_[region]; }
  // As a map has them: with as many clients as possible in their old places.
  std::vector<std::vector<Share>> shares() const;

 private:
  // The rules by which regions serve a class of sites.
  struct Rules {
    std::vector<bool> is_open;
    std::vector<unsigned> takes;  // so many parts of an area at most
    std::vector<unsigned> keeps;  // so many may stay, once they are there
    bool is_lost = false;         // all are dead
  };
  // The clients of one area, for one class.
  struct Cell {
    std::vector<Share> was;  // in their old order; kNowhere: the region is gone
    std::vector<Share> at;   // by region, in no order
    unsigned waiting = 0;
    unsigned moved = 0;  // in this step
  };
  // Which regions may take clients.
  enum class Among : std::uint8_t { kWithinWeight, kWell, kAll };
  struct Search {
    Among among = Among::kWithinWeight;
    double use = 1;  // the share of its capacity up to which a region takes clients
    double nearer_than = std::numeric_limits<double>::infinity();
  };
  // Clients that should move to another region.
  struct Wish {
    double loss = 0;  // how much farther the other region is; those that lose least go first
    std::size_t cell = 0;
    Share from;
    Search search;
  };
  static constexpr RegionId kNowhere = UINT16_MAX;

  Rules rules_for(const World::Class& of, const std::vector<unsigned>& ramps) const;
  void take_over(const Map& before);
  void serve_from_nearest(std::size_t cell);

  geo::AreaId area_of(std::size_t cell) const { return static_cast<geo::AreaId>(cell % world_.areas()); }
  const Rules& rules_of(std::size_t cell) const { return rules_[cell / world_.areas()]; }
  double demand_of(std::size_t cell) const {
    return world_.classes()[cell / world_.areas()].demand[area_of(cell)];
  }
  bool may_serve(std::size_t cell, RegionId region) const;
  // How many parts more the region takes.
  unsigned room(std::size_t cell, RegionId region, const Search& search) const;
  std::optional<RegionId> best(std::size_t cell, RegionId except, const Search& search) const;

  void put(std::size_t cell, RegionId region, unsigned parts);
  // Sends clients to the nearest regions that take them, and returns how many went.
  unsigned send(std::size_t cell, RegionId from, unsigned parts, const Search& search);
  void spread(std::size_t cell);

  std::vector<std::size_t> those_waiting(const Search& search) const;
  bool leave();
  bool relieve(RegionId region);
  bool come_home();
  // Adds the wish, if any region takes such clients.
  void wish(std::vector<Wish>& wishes, std::size_t cell, const Share& from, const Search& search) const;
  // Ends when the region that they leave has this load.
  bool fulfil(std::vector<Wish> wishes, double down_to);

  const World& world_;
  std::vector<Rules> rules_;
  std::vector<Cell> cells_;  // by class, and within it by area
  std::vector<double> loads_;
};

}  // namespace meridian::control::steering
