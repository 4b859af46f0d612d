#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "lib/wire/hop.h"
#include "lib/wire/ring.h"

// Which edges are asked for a key, in which order, before the origin is: docs/internals/peer-protocol.md, as
// pure functions.
namespace meridian::edge {

// The edges of one region as an edge sees them. Immutable.
struct RegionRing {
  static constexpr std::uint16_t kSelf = 0xffff;

  std::string name;
  wire::RendezvousHash ring;
  std::vector<std::uint16_t> edges;  // by place in the ring: the number of the edge; kSelf for this one
  std::optional<wire::RendezvousHash::Index> self;  // this edge's place, if it is in the ring
};

// The regions of a fleet, of which one stands in for a region that is lost: for each key another one, so that
// none gets all of its work, and every edge chooses the same one.
struct FallbackRegions {
  wire::RendezvousHash ring;               // of regions
  std::vector<const RegionRing*> regions;  // by place in the ring; nullptr: the one that this edge is in
};

// The state of another edge, as far as this one knows it.
struct EdgeState {
  bool usable = true;         // the edge's breaker lets requests through
  std::uint32_t running = 0;  // requests that this edge has sent there and that still run
  bool is_drained = false;    // the edge is unusable only because its region is drained
};

struct RouteQuery {
  std::uint64_t hash = 0;  // Ring::hash_of() the primary key
  wire::PeerRequestRole incoming_role =
      wire::PeerRequestRole::kNone;            // the role that the request came to this edge in
  const RegionRing* own = nullptr;             // this edge's region; nullptr: it has no other edge
  const RegionRing* shield = nullptr;          // the site's shield, when that is another region
  double shield_share = 1;                     // of the keys for which the shield is asked; 0: it is lost
  const FallbackRegions* fallbacks = nullptr;  // nullptr: nobody stands in
  // Without another region as shield: the part of the keys for which this region asks the origin by itself.
  // For the others the region asks its stand-in from the time while it was lost.
  double own_share = 1;
  // Whether the site may be served from this region (`serve_from`). Empty: from all.
  std::function<bool(const RegionRing&)> may_serve = {};
  std::int64_t wall_ms = wire::RendezvousHash::kSettled;  // the time, which decides who owns a key for now
  unsigned choices = 2;                                   // of each region
  double load_bound = 1.25;
  std::uint32_t load_min = 0;
};

struct PeerRouteStep {
  wire::PeerRequestRole role = wire::PeerRequestRole::kNone;
  std::uint16_t edge = 0;
  bool is_cache_only = false;  // the edge is to answer from what it has stored, or not at all
  bool operator==(const PeerRouteStep&) const = default;
};

// Edges in the order in which they are asked; behind them comes the origin.
struct PeerRoute {
  static constexpr std::size_t kMaxChoices = 8;

  std::array<PeerRouteStep, 3 * kMaxChoices> steps = {};
  std::size_t size = 0;
  // How many edges are skipped, as their breaker is open or their load too high.
  unsigned broken = 0;
  unsigned loaded = 0;

  std::span<const PeerRouteStep> view() const { return {steps.data(), size}; }
};

// `state_of` is asked about the edges of the regions in question.
PeerRoute choose_route(const RouteQuery& query, const std::function<EdgeState(std::uint16_t)>& state_of);
// The edges of other regions through which to fetch if this edge cannot reach the origin. The regions come in
// the order of the key's stand-ins, so that all edges choose the same one. The shield, if any, is first, and
// drained regions are last.
PeerRoute choose_relays(const RouteQuery& query, const std::function<EdgeState(std::uint16_t)>& state_of);

}  // namespace meridian::edge
