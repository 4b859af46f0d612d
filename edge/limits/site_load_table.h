#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <unordered_map>
#include <utility>
#include <vector>

#include "edge/limits/connection_share.h"
#include "edge/limits/processor_share.h"
#include "edge/limits/shed_reason.h"

namespace meridian::edge::limits {

// The load that one site puts on one worker.
class SiteLoad {
 public:
  // These costs are relative to a hit. An open request counts only while memory or descriptors are short.
  static constexpr std::uint64_t kHitCost = 1, kMissCost = 8, kOpenRequestCost = 1024;

  void add(std::uint64_t cost, std::int64_t now_ms) {
    cost_ = recent_cost(now_ms) + cost;
    period_ = now_ms / kHalfLifeMs;
  }
  // A piece of a fetched body costs as much as a hit, and so does each 16 KiB of it.
  void add_fetched_piece(std::uint64_t bytes, std::int64_t now_ms) { add(kHitCost + (bytes >> 14U), now_ms); }
  // See SiteLoadTable::set_open_request_counter().
  void count_open_request() { ++open_requests_; }
  ConnectionShare::Usage& connections() { return connections_; }
  ProcessorShare& processor() { return processor_; }

 private:
  friend class SiteLoadTable;
  static constexpr std::int64_t kHalfLifeMs = 1024;

  std::uint64_t recent_cost(std::int64_t now_ms) const {
    const auto halvings = static_cast<std::uint64_t>(now_ms / kHalfLifeMs - period_);
    return halvings < 64 ? cost_ >> halvings : 0;
  }

  std::uint64_t cost_ = 0;
  std::int64_t period_ = 0;
  std::uint64_t open_requests_ = 0;
  std::array<std::uint64_t, 2> ranked_load_{};  // the load in each of SiteLoadTable::rankings_
  ConnectionShare::Usage connections_;
  ProcessorShare processor_;
};

// Divides the load that a worker must shed between its sites, by max-min fairness: all sites above a common
// level are cut to that level. As in fair_limit(), a quarter is set aside for small users: the lightest
// sites, as far as they cause a quarter of the load together, are never shed. Used on one event loop.
class SiteLoadTable {
 public:
  static constexpr std::int64_t kRankingLifeMs = 100;

  // Returns a site's entry, which survives a reload if somebody holds it.
  std::shared_ptr<SiteLoad> find_or_add(std::uint32_t site_id);
  void remove_unused_entries();
  // `count` calls SiteLoad::count_open_request() for each long-running request. Counting them on demand
  // costs a request nothing.
  void set_open_request_counter(std::function<void()> count) { count_open_requests_ = std::move(count); }
  // Idle connections count as the open requests of one more site. Otherwise the only site with requests would
  // be shed for the memory of another site's connections.
  void set_idle_connection_counter(std::function<std::size_t()> count) {
    count_idle_connections_ = std::move(count);
  }

  // Returns the fraction of the site's requests to shed, if the worker must shed `overall` of its load.
  // Sorts the active sites once in kRankingLifeMs, and never allocates.
  double shed_fraction(const SiteLoad& site, double overall, ShedReason cause, std::int64_t now_ms);
  // Returns how many sites have used half of their ProcessorShare, at least 1. Counts once in kRankingLifeMs.
  std::int64_t count_costly_sites(std::int64_t now_ms);

 private:
  struct Rank {
    std::uint64_t load = 0;
    std::uint64_t capped_total = 0;  // the total load if no site had more than `load`
  };
  struct Ranking {
    std::vector<Rank> ranks;  // the sites with any load, lightest first
    std::uint64_t min_heavy_load = 0;
    std::int64_t expires_ms = INT64_MIN;
  };
  void rank_sites(bool counts_open_requests, std::int64_t now_ms);

  std::unordered_map<std::uint32_t, std::shared_ptr<SiteLoad>> sites_;
  std::array<Ranking, 2> rankings_;  // without and with open requests
  std::function<void()> count_open_requests_;
  std::function<std::size_t()> count_idle_connections_;
  std::int64_t costly_sites_ = 0;
  std::int64_t next_costly_count_ms_ = INT64_MIN;
};

}  // namespace meridian::edge::limits
