#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/cli/drill/record.h"

// The impact of a drill on its clients, in figures. Pure.
namespace meridian::drill {

// The latency of good answers.
struct LatencyPercentiles {
  // With fewer answers than these there is no median, and no 99th percentile.
  static constexpr std::size_t kMinForP50 = 10;
  static constexpr std::size_t kMinForP99 = 100;
  std::size_t answers = 0;
  std::optional<std::int64_t> p50_us;
  std::optional<std::int64_t> p99_us;
};

// How many users had failed requests from the fault on, and for how long. The clients of a place divide its
// share evenly. An outage of a client lasts from a failed request to the last one of a series, also if good
// answers lie between them, as they do when one edge of several is dead.
struct UserImpact {
  // Of all users, from 0 to 1. A client counts with the share of its requests that failed during its outages.
  double users = 0;
  // The total length of the outages of a user, among the users that had any.
  std::int64_t median_us = 0;
  std::int64_t worst_us = 0;
};

struct ImpactStats {
  std::size_t clients = 0;
  UserImpact harm;
  std::uint64_t sent = 0;      // `requests` without copies: the size of the statistical sample
  std::uint64_t requests = 0;  // from the fault on
  std::array<std::uint64_t, kRequestOutcomes.size()> outcome_counts{};  // of these requests
  // The longest time without a good answer that one of the clients had from the fault on: from the first
  // request that failed to the next one that did not. The resolution is the interval of the requests.
  std::int64_t blackout_us = 0;
  std::size_t longest = 0;  // the client that had it
  std::array<LatencyPercentiles, kPhases> latency;
  // Clients that moved to a region which did not serve them before the fault. Of these, those that the faulty
  // region had not served moved without need.
  std::size_t moved = 0;
  std::size_t moved_without_need = 0;

  std::uint64_t failed() const { return requests - outcome_counts[0]; }
  // The number of requests that failed_text() refers to.
  std::uint64_t rate_denominator() const { return failed() == 0 ? sent : requests; }
  // "1.2 %"; without a failure, the upper bound that the requests sent can prove.
  std::string failure_rate_text() const;
};

// A client that another region has served from the fault on.
struct ClientMove {
  std::size_t client = 0;
  std::uint16_t from = 0, to = 0;  // places in World::regions
  std::int64_t at_us = 0;          // the first answer of the other region
  bool was_needed = false;         // the client's own region had the fault
};

// How much load the caches kept away from the origins.
struct CacheEffectiveness {
  std::array<std::optional<double>, kPhases> hit_share;              // of good answers
  std::array<std::optional<double>, kPhases> origin_requests_per_s;  // of all origins together
  // The time from the fault until the hit ratio was back at its previous level for good. 0: the ratio never
  // fell. Empty: the ratio did not recover, or is unknown.
  std::optional<std::int64_t> warm_after_us;
  // How many times as many requests as before the origins got, in the worse of the two phases after that.
  std::optional<double> origin_factor;
};

// Sorts a record once, for many questions. The record outlives it.
class DrillAnalyzer {
 public:
  explicit DrillAnalyzer(const DrillRecord& record);

  const DrillRecord& record() const { return record_; }
  // In the order in which the requests were planned.
  const std::vector<RequestSample>& client_samples(std::size_t client) const { return by_client_[client]; }
  // Whether the region with the fault had served the client before.
  bool is_affected(std::size_t client) const;
  // The figures of the clients for which `is_meant` returns true.
  ImpactStats impact_stats(const std::function<bool(std::size_t client)>& include) const;
  UserImpact user_impact(const std::function<bool(std::size_t client)>& include) const;
  CacheEffectiveness cache_effectiveness() const;
  // By client. Only the first move of each.
  std::vector<ClientMove> client_moves() const;

 private:
  bool served_before_fault(std::size_t client, std::uint16_t region) const;
  std::optional<ClientMove> first_move(std::size_t client) const;
  std::int64_t longest_blackout_us(std::size_t client) const;
  std::optional<std::int64_t> hit_ratio_recovery_us(double share_before) const;

  const DrillRecord& record_;
  std::vector<std::vector<RequestSample>> by_client_;
  std::vector<std::vector<std::uint16_t>> homes_;  // of each client: the regions that served it before
};

}  // namespace meridian::drill
