#pragma once

#include <string_view>

#include "control-plane/steering/snapshot.h"
#include "lib/base/result.h"
#include "lib/steering/map.h"

// Where clients go. Pure functions: the same input gives the same map on every node, in whatever order the
// lists of the snapshot stand.
namespace meridian::control::steering {

// The map that follows `before`; an empty one, if there is none yet. Clients go to the nearest region that
// has room, and stay there as long as they can:
//
// - Those of a dead region leave at once, as do those of a region that may not serve them any more or that
//   they cannot reach.
// - Those of an ill, draining or overloaded region, or of one whose weight fell, leave as far as others have
//   room; and clients return to a much nearer region that has got room again. At most kStep parts of an area
//   move so within one TTL, because only then the effect is seen.
// - If no region is well, all are used.
//
// Does nothing new when it is called again with its own result.
SteeringMap next_steering_map(const SteeringMap& before, const SteeringSnapshot& now);
inline constexpr unsigned kMaxPartsPerStep = 25;

// The final map after all clients have moved, if nothing else changes. Advances the snapshot's time.
SteeringMap converged_map(SteeringMap map, SteeringSnapshot& now);

// Whether time alone changes nothing any more, if next() has just made `after` of `before`: all clients have
// moved, and no region is out or still on its way back.
bool has_converged(const SteeringMap& before, const SteeringMap& after, const SteeringSnapshot& now);

// Whether both send every client to the same region, also those whose region was named by hand and is out.
bool have_same_routing(const SteeringMap& a, const SteeringMap& b);

// Only removes dead regions: for a node that uses the leader's map, which may lack the last verdicts, or
// regions and classes of a new document.
SteeringMap remove_dead_regions(const SteeringMap& before, const SteeringSnapshot& now);

// The region that somebody has named by hand for some clients (geo::Place::region). Returns nullptr if there
// is none, it may not serve the sites of this fence, or it is out or drains; then the map decides.
const Region* find_pinned_region(const SteeringSnapshot& now, const RegionConstraint& constraint,
                                 std::string_view name);

// An error with figures if the other regions lack the room for the clients of this one.
[[nodiscard]] Result<void> check_drain_capacity(const SteeringMap& map, const SteeringSnapshot& now,
                                                std::string_view region);

}  // namespace meridian::control::steering
