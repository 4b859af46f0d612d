#include "control-plane/steering/traffic_assignment.h"

#include <algorithm>
#include <array>
#include <cmath>

#include "control-plane/steering/next_map.h"

namespace meridian::control::steering {
namespace {

// Hysteresis: a region sheds clients only above kOverloaded times its capacity, and regains clients only
// below kRefillUtilization times its capacity, so that fluctuating demand does not move clients back and
// forth.
constexpr double kOverloaded = 1.05;
constexpr double kRefillUtilization = 0.9;
// Minimum RTT improvement, relative and absolute, for which clients move to a nearer region.
constexpr double kMinGain = 0.2;
constexpr double kMinGainMs = 5;
// After a nearer region becomes available again, at most this percentage of an area's clients moves back to
// it per DNS TTL.
constexpr unsigned kReturnStep = 10;
constexpr double kAllOfThem = -std::numeric_limits<double>::infinity();

unsigned parts_at(const std::vector<RegionTrafficShare>& at, SteeringModel::RegionId region) {
  for (const RegionTrafficShare& share : at) {
    if (share.region == region) return share.parts;
  }
  return 0;
}

// Returns true if some regions are preferred to the drained ones, and all those were out of service in
// `before`.
bool has_first_region_returned(const SteeringModel& model, const std::vector<unsigned>& retain_limit,
                               const SteeringMap& before) {
  bool has_returned = false;
  for (std::size_t i = 0; i < retain_limit.size(); ++i) {
    if (retain_limit[i] == 0 || !(model.regions()[i]->wants_clients() || model.regions()[i]->is_in_reserve()))
      continue;
    const auto known = before.find_region_index(model.regions()[i]->name);
    if (!known || !before.regions()[*known].is_excluded) return false;
    has_returned = true;
  }
  return has_returned;
}

}  // namespace

TrafficAssignment::TrafficAssignment(const SteeringModel& model, const SteeringMap& before,
                                     const std::vector<unsigned>& ramps)
    : model_(model), loads_(model.regions().size()) {
  for (const SteeringModel::SiteClassInfo& each : model.site_classes())
    rules_.push_back(make_region_limits(each, ramps));
  cells_.resize(model.site_classes().size() * model.area_count());
  import_previous_map(before);
}

TrafficAssignment::RegionLimits TrafficAssignment::make_region_limits(
    const SteeringModel::SiteClassInfo& of, const std::vector<unsigned>& ramps) const {
  const std::vector<const Region*>& regions = model_.regions();
  RegionLimits rules{of.allows, std::vector<unsigned>(regions.size()), std::vector<unsigned>(regions.size())};
  for (std::size_t i = 0; i < regions.size(); ++i)
    rules.is_open[i] = of.allows[i] && regions[i]->health != RegionHealthState::kDead;
  rules.all_dead = std::find(rules.is_open.begin(), rules.is_open.end(), true) == rules.is_open.end();
  if (rules.all_dead) rules.is_open = of.allows;
  // Slow start leaves clients where they are, which must not be a drained region.
  bool has_drained = false, has_full_alternative = false, has_reserve = false;
  for (std::size_t i = 0; i < regions.size(); ++i) {
    if (!rules.is_open[i]) continue;
    has_drained = has_drained || regions[i]->draining;
    has_reserve = has_reserve || regions[i]->is_in_reserve();
    has_full_alternative = has_full_alternative || (regions[i]->wants_clients() && ramps[i] == 100);
  }
  const bool uses_slow_start = has_full_alternative || !has_drained;
  bool is_any_well = false;
  for (std::size_t i = 0; i < regions.size(); ++i) {
    if (!rules.is_open[i] || !regions[i]->wants_clients()) continue;
    rules.retain_limit[i] = std::min(regions[i]->weight, SteeringMap::kParts);
    rules.accept_limit[i] = rules.retain_limit[i] * (uses_slow_start ? ramps[i] : 100) / 100;
    is_any_well = is_any_well || rules.accept_limit[i] > 0;
  }
  for (std::size_t i = 0; i < regions.size() && !is_any_well; ++i) {
    if (rules.is_open[i] && (regions[i]->is_in_reserve() || !has_reserve))
      rules.accept_limit[i] = rules.retain_limit[i] = SteeringMap::kParts;
  }
  return rules;
}

void TrafficAssignment::import_previous_map(const SteeringMap& before) {
  std::vector<RegionId> ids;
  for (const SteeringMap::Region& region : before.regions())
    ids.push_back(model_.find_region(region.name).value_or(kNowhere));
  std::vector<RegionId> last_resorts;  // those that have just returned
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const Region* const region = ids[i] == kNowhere ? nullptr : model_.regions()[ids[i]];
    if (before.regions()[i].is_excluded && region != nullptr && region->is_last_resort &&
        region->wants_clients())
      last_resorts.push_back(ids[i]);
  }
  // A drained region that was the last resort loses its clients at once.
  std::vector<bool> leaves_drained(rules_.size());
  for (std::size_t i = 0; i < rules_.size(); ++i)
    leaves_drained[i] = has_first_region_returned(model_, rules_[i].retain_limit, before);
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    Cell& cell = cells_[i];
    if (!ids.empty()) {
      // Find this site class in the previous map, by its allowed regions. If that map lacks it, use the
      // assignment of class 0, the sites that any region may serve.
      const SteeringMap::ClassId of =
          before.find_site_class(model_.site_classes()[i / model_.area_count()].region_constraint)
              .value_or(0);
      for (const RegionTrafficShare& share : before.region_shares(of, geo_area_for_cell_index(i)))
        cell.previous.push_back({ids[share.region], share.parts});
    }
    if (applicable_region_limits(i).all_dead) {
      assign_to_nearest_region(i);
      continue;
    }
    cell.unassigned = SteeringMap::kParts;
    for (const RegionTrafficShare& share : cell.previous) {
      if (share.region == kNowhere || !can_region_serve_clients(i, share.region)) continue;
      if (leaves_drained[i / model_.area_count()] && model_.regions()[share.region]->draining) continue;
      const auto is_nearer = [&, area = geo_area_for_cell_index(i)](RegionId other) {
        return can_region_serve_clients(i, other) &&
               model_.rtt_cost_ms(other, area) < model_.rtt_cost_ms(share.region, area);
      };
      if (std::ranges::any_of(last_resorts, is_nearer)) continue;
      assign_traffic_percent_to_region(i, share.region, share.parts);
      cell.unassigned -= share.parts;
    }
  }
}

void TrafficAssignment::assign_to_nearest_region(std::size_t cell) {
  for (const RegionId region : model_.regions_by_rtt(geo_area_for_cell_index(cell))) {
    if (applicable_region_limits(cell).is_open[region])
      return assign_traffic_percent_to_region(cell, region, SteeringMap::kParts);
  }
}

bool TrafficAssignment::can_region_serve_clients(std::size_t cell, RegionId region) const {
  const std::vector<bool>& is_open = applicable_region_limits(cell).is_open;
  if (!is_open[region]) return false;
  if (model_.is_reachable_from(region, geo_area_for_cell_index(cell))) return true;
  // The area's clients seem unable to reach this region. Allow it anyway if they cannot reach any other
  // allowed region either, because moving them would gain nothing.
  for (std::size_t i = 0; i < is_open.size(); ++i) {
    if (is_open[i] && model_.is_reachable_from(static_cast<RegionId>(i), geo_area_for_cell_index(cell)))
      return false;
  }
  return true;
}

unsigned TrafficAssignment::acceptable_traffic_percent(std::size_t cell, RegionId region,
                                                       const SearchCriteria& search) const {
  if (!can_region_serve_clients(cell, region)) return 0;
  const unsigned limit = applicable_region_limits(cell).accept_limit[region];
  if (search.among == Candidates::kHealthy && limit == 0) return 0;
  const unsigned here = parts_at(cells_[cell].current, region);
  const unsigned max_parts = search.among == Candidates::kWithinWeight ? limit : SteeringMap::kParts;
  const unsigned parts = max_parts - std::min(max_parts, here);
  const double capacity = model_.regions()[region]->capacity, demand = request_rate_per_traffic_percent(cell);
  if (capacity <= 0 || demand <= 0) return parts;
  constexpr double kRounding = 1e-6;
  const double fitting =
      std::floor((capacity * search.max_utilization - loads_[region]) / demand + kRounding);
  return fitting <= 0 ? 0 : fitting >= parts ? parts : static_cast<unsigned>(fitting);
}

std::optional<TrafficAssignment::RegionId> TrafficAssignment::nearest_available_region(
    std::size_t cell, RegionId except, const SearchCriteria& search) const {
  const geo::AreaId area = geo_area_for_cell_index(cell);
  for (const RegionId region : model_.regions_by_rtt(area)) {
    if (model_.rtt_cost_ms(region, area) >= search.nearer_than) break;
    if (region != except && acceptable_traffic_percent(cell, region, search) > 0) return region;
  }
  return std::nullopt;
}

void TrafficAssignment::assign_traffic_percent_to_region(std::size_t cell, RegionId region, unsigned parts) {
  loads_[region] += request_rate_per_traffic_percent(cell) * parts;
  for (RegionTrafficShare& share : cells_[cell].current) {
    if (share.region != region) continue;
    share.parts = static_cast<std::uint16_t>(share.parts + parts);
    return;
  }
  cells_[cell].current.push_back({region, static_cast<std::uint16_t>(parts)});
}

unsigned TrafficAssignment::move_traffic_to_nearest_regions(std::size_t cell, RegionId from, unsigned parts,
                                                            const SearchCriteria& search) {
  unsigned sent = 0;
  while (sent < parts) {
    const std::optional<RegionId> to = nearest_available_region(cell, from, search);
    if (!to) break;
    const unsigned now = std::min(parts - sent, acceptable_traffic_percent(cell, *to, search));
    assign_traffic_percent_to_region(cell, *to, now);
    sent += now;
  }
  if (from == kNowhere) {
    cells_[cell].unassigned -= sent;
    return sent;
  }
  loads_[from] -= request_rate_per_traffic_percent(cell) * sent;
  std::vector<RegionTrafficShare>& at = cells_[cell].current;
  const auto old =
      std::find_if(at.begin(), at.end(), [&](const RegionTrafficShare& each) { return each.region == from; });
  old->parts = static_cast<std::uint16_t>(old->parts - sent);
  if (old->parts == 0) at.erase(old);
  return sent;
}

// Returns the indexes in `cells_` that have unassigned clients, in priority order. The priority is the RTT
// gap between the nearest and second-nearest available region, largest first.
std::vector<std::size_t> TrafficAssignment::unassigned_traffic_by_priority(
    const SearchCriteria& search) const {
  std::vector<std::pair<double, std::size_t>> found;
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    if (cells_[i].unassigned == 0) continue;
    const geo::AreaId area = geo_area_for_cell_index(i);
    const auto first = nearest_available_region(i, kNowhere, search);
    if (!first) continue;
    const auto second = nearest_available_region(i, *first, search);
    // If only one region can take these clients, treat the second-best RTT as infinite, so that they are
    // assigned first.
    const double other = second ? model_.rtt_cost_ms(*second, area) : std::numeric_limits<double>::infinity();
    found.emplace_back(model_.rtt_cost_ms(*first, area) - other, i);
  }
  std::sort(found.begin(), found.end());
  std::vector<std::size_t> cells;
  cells.reserve(found.size());
  for (const auto& [loss, cell] : found) cells.push_back(cell);
  return cells;
}

void TrafficAssignment::assign_unassigned_clients() {
  for (const Candidates among : {Candidates::kWithinWeight, Candidates::kHealthy, Candidates::kAll}) {
    const SearchCriteria search{.among = among};
    for (const std::size_t cell : unassigned_traffic_by_priority(search))
      move_traffic_to_nearest_regions(cell, kNowhere, cells_[cell].unassigned, search);
  }
  for (std::size_t i = 0; i < cells_.size(); ++i) spread_overload_across_regions(i);
}

// Assigns clients for which no region has capacity. Overloads the regions in proportion to their capacity, so
// that none fails before the others.
void TrafficAssignment::spread_overload_across_regions(std::size_t cell) {
  constexpr unsigned kAtOnce = 10;
  const std::vector<unsigned>& limit = applicable_region_limits(cell).accept_limit;
  const bool is_any_well =
      nearest_available_region(
          cell, kNowhere,
          {.among = Candidates::kHealthy, .max_utilization = std::numeric_limits<double>::infinity()})
          .has_value();
  while (cells_[cell].unassigned > 0) {
    RegionId to = kNowhere;
    double min_utilization = 0;
    for (const RegionId region : model_.regions_by_rtt(geo_area_for_cell_index(cell))) {
      if (!can_region_serve_clients(cell, region) || (is_any_well && limit[region] == 0)) continue;
      const double utilization = loads_[region] / model_.regions()[region]->capacity;
      if (to == kNowhere || utilization < min_utilization) to = region, min_utilization = utilization;
    }
    const unsigned parts = std::min(cells_[cell].unassigned, kAtOnce);
    assign_traffic_percent_to_region(cell, to, parts);
    cells_[cell].unassigned -= parts;
  }
}

bool TrafficAssignment::run_rebalancing_step() {
  bool moved = enforce_share_limits();
  for (std::size_t i = 0; i < loads_.size(); ++i) moved = shed_overload(static_cast<RegionId>(i)) || moved;
  return return_to_nearer_regions() || moved;
}

void TrafficAssignment::add_candidate_move(std::vector<CandidateMove>& candidates, std::size_t cell,
                                           const RegionTrafficShare& from,
                                           const SearchCriteria& search) const {
  const std::optional<RegionId> to = nearest_available_region(cell, from.region, search);
  if (!to) return;
  const geo::AreaId area = geo_area_for_cell_index(cell);
  candidates.push_back(
      {model_.rtt_cost_ms(*to, area) - model_.rtt_cost_ms(from.region, area), cell, from, search});
}

bool TrafficAssignment::apply_candidate_moves(std::vector<CandidateMove> candidates, double down_to) {
  std::sort(candidates.begin(), candidates.end(), [](const CandidateMove& a, const CandidateMove& b) {
    return a.loss != b.loss   ? a.loss < b.loss
           : a.cell != b.cell ? a.cell < b.cell
                              : a.from.region < b.from.region;
  });
  bool moved = false;
  for (const CandidateMove& candidate : candidates) {
    Cell& cell = cells_[candidate.cell];
    const double excess = std::ceil((loads_[candidate.from.region] - down_to) /
                                    request_rate_per_traffic_percent(candidate.cell));
    if (excess <= 0) break;
    unsigned parts = std::min<unsigned>(candidate.from.parts, kMaxPartsPerStep - cell.moved);
    if (excess < parts) parts = static_cast<unsigned>(excess);
    const unsigned sent =
        move_traffic_to_nearest_regions(candidate.cell, candidate.from.region, parts, candidate.search);
    cell.moved += sent;
    moved = moved || sent > 0;
  }
  return moved;
}

// Moves clients off regions that hold more than their allowed share.
bool TrafficAssignment::enforce_share_limits() {
  std::vector<CandidateMove> candidates;
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    if (applicable_region_limits(i).all_dead) continue;
    for (const RegionTrafficShare& share : cells_[i].current) {
      const unsigned stay =
          std::min<unsigned>(share.parts, applicable_region_limits(i).retain_limit[share.region]);
      if (stay < share.parts)
        add_candidate_move(candidates, i, {share.region, static_cast<std::uint16_t>(share.parts - stay)}, {});
    }
  }
  return apply_candidate_moves(std::move(candidates), kAllOfThem);
}

bool TrafficAssignment::shed_overload(RegionId region) {
  const double capacity = model_.regions()[region]->capacity;
  if (capacity <= 0 || loads_[region] <= capacity * kOverloaded) return false;
  std::vector<CandidateMove> candidates;
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    const unsigned parts = parts_at(cells_[i].current, region);
    if (parts == 0 || request_rate_per_traffic_percent(i) <= 0 || applicable_region_limits(i).all_dead)
      continue;
    add_candidate_move(candidates, i, {region, static_cast<std::uint16_t>(parts)}, {});
  }
  return apply_candidate_moves(std::move(candidates), capacity);
}

// Moves clients back to a nearer region that was previously full or unavailable.
bool TrafficAssignment::return_to_nearer_regions() {
  std::vector<CandidateMove> candidates;
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    if (applicable_region_limits(i).all_dead) continue;
    for (const RegionTrafficShare& share : cells_[i].current) {
      const double cost = model_.rtt_cost_ms(share.region, geo_area_for_cell_index(i));
      const double gain = std::max(kMinGainMs, std::abs(cost) * kMinGain);
      const auto parts = std::min<std::uint16_t>(share.parts, kReturnStep);
      add_candidate_move(candidates, i, {share.region, parts},
                         {.max_utilization = kRefillUtilization, .nearer_than = cost - gain});
    }
  }
  return apply_candidate_moves(std::move(candidates), kAllOfThem);
}

void TrafficAssignment::move_all_traffic(std::size_t cell, RegionId from) {
  for (const Candidates among : {Candidates::kWithinWeight, Candidates::kHealthy}) {
    const unsigned parts = parts_at(cells_[cell].current, from);
    if (parts > 0) move_traffic_to_nearest_regions(cell, from, parts, {.among = among});
  }
}

void TrafficAssignment::complete_immediate_drains() {
  for (std::size_t region = 0; region < loads_.size(); ++region) {
    for (std::size_t i = 0; model_.regions()[region]->drains_at_once && i < cells_.size(); ++i) {
      if (applicable_region_limits(i).retain_limit[region] == 0)
        move_all_traffic(i, static_cast<RegionId>(region));
    }
  }
}

double TrafficAssignment::drain_region(RegionId region) {
  double rest = 0;
  for (std::size_t i = 0; i < cells_.size(); ++i) {
    move_all_traffic(i, region);
    rest += parts_at(cells_[i].current, region) * request_rate_per_traffic_percent(i);
  }
  return rest;
}

std::vector<std::vector<RegionTrafficShare>> TrafficAssignment::region_shares_per_area() const {
  std::vector<std::vector<RegionTrafficShare>> all;
  all.reserve(cells_.size());
  for (const Cell& cell : cells_) {
    if (cell.current.size() == 1) {
      all.push_back(cell.current);
      continue;
    }
    std::vector<RegionTrafficShare> wanted = cell.current;
    std::sort(wanted.begin(), wanted.end(),
              [](const RegionTrafficShare& a, const RegionTrafficShare& b) { return a.region < b.region; });
    std::array<RegionId, SteeringMap::kParts> places;
    places.fill(kNowhere);
    std::size_t place = 0;
    for (const RegionTrafficShare& old : cell.previous) {
      const auto now = std::find_if(wanted.begin(), wanted.end(), [&](const RegionTrafficShare& each) {
        return each.region == old.region;
      });
      for (unsigned i = 0; i < old.parts; ++i, ++place) {
        if (now != wanted.end() && now->parts > 0) places[place] = old.region, --now->parts;
      }
    }
    auto next = wanted.begin();
    std::vector<RegionTrafficShare>& shares = all.emplace_back();
    for (RegionId& region : places) {
      while (region == kNowhere && next->parts == 0) ++next;
      if (region == kNowhere) region = next->region, --next->parts;
      if (shares.empty() || shares.back().region != region) shares.push_back({region, 0});
      ++shares.back().parts;
    }
  }
  return all;
}

}  // namespace meridian::control::steering
