#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "config/edge_config.h"
#include "edge/control/peer_credentials.h"
#include "edge/peers/hop_route.h"
#include "edge/peers/latency_sketch.h"
#include "edge/peers/lost_regions.h"
#include "lib/base/result.h"
#include "lib/http/server.h"
#include "lib/stats/registry.h"
#include "origin/upstream/retry_budget.h"
#include "origin/upstream/shared_group.h"

namespace meridian::edge {

class ShieldMonitor;

// Another edge, as all workers see it.
struct PeerEdge {
  std::string name;
  std::string region;
  SocketAddress address;
  std::shared_ptr<upstream::SharedGroup> group;  // of one target: breaker, slots
  std::shared_ptr<LatencySketch> latency;        // until its first sign of life
  // The verdict on the peer's region, if that is another one; nullptr: there are no verdicts.
  std::shared_ptr<const RegionAvailability> availability = {};
  // When the edge gave up its keys because it drains; see wire::RingMember.
  std::int64_t until_ms = 0;
  // Monotonic time; see PeerTable::suspend().
  std::shared_ptr<std::atomic<std::int64_t>> suspended_until_ms = {};
  // Whether an operator drains the peer's region, if that is another one; nullptr: this is never known.
  std::shared_ptr<const RegionAvailability> drain = {};
};

// Counts of running requests between edges, which outlive a reload.
struct PeerRequestCounts {
  explicit PeerRequestCounts(double hedge_budget) : hedges(hedge_budget) {}
  std::atomic<std::uint32_t> serving{0};  // requests of other edges that are under way here
  upstream::RetryBudget hedges;
};

// The other edges: their names and addresses, which of them owns a key, and whether a client is one of them.
// Immutable except for the counts; a reload makes a new table and swaps it in. Any thread.
class PeerTable {
 public:
  // Nullptr when the configuration names no other edges. Edges whose address and options did not change keep
  // their state from `previous`, which may be nullptr. `credentials` are those of an edge that has joined a
  // control plane; certificates that `peers.tls` names are used in place of them. `lost`: the verdicts on
  // regions; nullptr: there are none.
  [[nodiscard]] static Result<std::shared_ptr<const PeerTable>> make(
      const config::EdgeConfig& config, const PeerTable* previous,
      std::shared_ptr<const PeerCredentials> credentials = nullptr, RegionOutageTracker* lost = nullptr);

  const config::PeersConfig& config() const { return config_; }
  const std::string& self_name() const { return config_.self; }
  const std::string& region() const { return region_; }
  const std::vector<PeerEdge>& edges() const { return edges_; }
  PeerRequestCounts& counts() const { return *counts_; }

  const RegionRing* own_ring() const { return own_ring_.get(); }
  bool has_other_regions() const { return fallbacks_ != nullptr; }
  // Another region; nullptr: there is none of this name with edges that can be asked.
  const RegionRing* other_region(std::string_view name) const;
  // The number of an edge there; nothing: it is not known any more.
  std::optional<std::uint16_t> find_edge(std::string_view region, std::string_view name) const;
  // Whether this edge is the one of its region that keeps the key with this hash (Ring::hash_of()).
  bool owns_key(std::uint64_t hash, std::int64_t wall_ms) const {
    return !own_ring_ || (own_ring_->self && own_ring_->ring.owner(hash, wall_ms) == *own_ring_->self);
  }
  // The edges of this region that have begun to drain a short time ago.
  std::vector<std::string> draining_edges(std::int64_t wall_ms) const;
  // The ring of a site's shield; nullptr: it has none, or this region is the shield.
  const RegionRing* shield_ring(const config::SiteConfig& site) const;
  // Returns nullptr if the site has no shield in another region.
  ShieldMonitor* shield_monitor(const config::SiteConfig& site) const;
  // Adds a site's shield and its stand-ins. `may_refill`: without a shield, other regions are asked for what
  // this one has missed while it was lost.
  void add_shield_to_query(const RegionRing* shield, bool may_refill, std::int64_t now_ms,
                           RouteQuery& to) const;
  EdgeState state_of(std::uint16_t edge, std::int64_t now_ms) const;
  // Makes the edge unusable for `peers.breaker_open`. Returns false if it was already suspended.
  bool suspend(std::uint16_t edge, std::int64_t now_ms) const;
  // How long to wait for the edge's first sign of life before another edge is asked too; nothing: no other
  // edge is asked.
  std::optional<std::int64_t> hedge_after_ms(std::uint16_t edge) const;
  // Whether the Cache-Status of a response says that one of these edges had it, or shared a fetch for it.
  bool was_cached_by_peer(const http::FieldList& response) const;
  // Whether the client has shown a certificate that its listener has verified: only edges are asked for one.
  static bool has_verified_certificate(const http::Exchange& exchange);
  // Whether the client counts as an edge: by its certificate, or by its address where there are none.
  bool is_authenticated_peer(const http::Exchange& exchange, std::int64_t wall_ms) const;

  void report_metrics(stats::MetricSink& to, std::int64_t now_ms) const;

 private:
  PeerTable() = default;
  [[nodiscard]] Result<void> add_edge(const config::PeerConfig& from, const std::string& region,
                                      const PeerTable* previous);
  [[nodiscard]] Result<std::unique_ptr<RegionRing>> make_ring(const std::string& name,
                                                              const std::vector<config::PeerConfig>& edges,
                                                              bool is_own, const PeerTable* previous);
  void build_fallback_ring();
  void make_shield_monitors(const config::EdgeConfig& config, const PeerTable* previous);
  const RegionRing* find_region(std::string_view name) const;

  config::PeersConfig config_;
  std::string region_;
  std::shared_ptr<const PeerCredentials> credentials_;  // nullptr: certificates of files, or none
  std::vector<PeerEdge> edges_;
  std::vector<Cidr> trusted_networks_;  // by address; empty with certificates
  std::unique_ptr<RegionRing> own_ring_;
  std::vector<std::unique_ptr<RegionRing>> regions_;
  std::unique_ptr<const FallbackRegions> fallbacks_;  // nullptr: there is one region
  std::shared_ptr<const RegionAvailability>
      availability_;  // of this edge's region; nullptr: there are no verdicts
  std::shared_ptr<PeerRequestCounts> counts_;
  // By the names of site and shield. Monitors outlive a reload.
  std::map<std::pair<std::string, std::string>, std::shared_ptr<ShieldMonitor>> shield_monitors_;
};

}  // namespace meridian::edge
