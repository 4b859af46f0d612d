#include "lib/verdicts/unproven_addresses.h"

#include <algorithm>

#include "lib/health/fault_reasons.h"
#include "lib/health/service_rank.h"
#include "lib/health/sparse_arrivals.h"
#include "lib/verdicts/report_index.h"

namespace meridian::verdicts {
namespace {

// Returns nullopt if the observer has no result for the address.
std::optional<health::ServiceRank> observed_rank(const ObserverReport& report,
                                                 const UnprovenAddresses::RegionAndAddress& which) {
  const auto& [region, address] = which;
  const auto seen = std::ranges::find(report.observations, region, &wire::HealthObservation::region);
  if (seen == report.observations.end() || !seen->faults || !seen->probed.may_contain(address))
    return std::nullopt;
  if (std::ranges::count(seen->abstains, address) == 0)
    return health::rank_address(seen->state, *seen->faults, address, {});
  // An observer abstains on a family that has never answered it, because it may have no route. An edge that
  // is not behind a load balancer needs one to serve that family.
  const bool lacks_family = path_state(*seen, {wire::family_index(address)}) == wire::PathState::kUnknown;
  if (lacks_family && !std::ranges::all_of(report.client_addresses, &std::string::empty))
    return health::ServiceRank::kDead;
  return std::nullopt;
}

bool shows_working_ipv6(const ObserverReport& report) {
  const auto is_reached = [](const wire::HealthObservation& each) {
    return each.paths && (*each.paths)[1] == wire::PathState::kSteady;
  };
  const auto has_clients = [](const wire::PortPaths& each) { return health::are_served(each.paths[1]); };
  return std::ranges::any_of(report.observations, is_reached) ||
         std::ranges::any_of(report.client_ports, has_clients);
}

bool is_failing(const wire::RegionHealthVerdict& verdict, const std::string& address) {
  return health::rank_address(verdict.state, verdict.faults, address, {}) >= health::ServiceRank::kImpaired;
}

}  // namespace

bool UnprovenAddresses::set_listed(std::set<RegionAndAddress> listed, std::int64_t interval_ms,
                                   std::int64_t failure_ms, std::int64_t now_ms) {
  constexpr std::int64_t kVotingIntervals = 9;
  const Wait wait{now_ms + interval_ms, now_ms + failure_ms + kVotingIntervals * interval_ms};
  for (const RegionAndAddress& each : listed) {
    if (listed_ ? !listed_->contains(each) : restored_.contains(each.second))
      waits_[each] = wait;
    else if (!listed_ && wire::family_index(each.second) == 1)
      waits_[each] = {wait.earliest_ms, wait.votes_ms, Wait::Stage::kPresumed};
  }
  std::erase_if(waits_, [&](const auto& each) { return !listed.contains(each.first); });
  listed_ = std::move(listed);
  return !waits_.empty();
}

void UnprovenAddresses::apply_reports(std::span<const ObserverReport> reports, std::int64_t now_ms) {
  const bool does_ipv6_work = std::ranges::any_of(reports, shows_working_ipv6);
  std::erase_if(waits_, [&](const auto& each) {
    const auto& [which, wait] = each;
    if (wait.stage == Wait::Stage::kPresumed && does_ipv6_work) return true;
    if (now_ms < wait.votes_ms)
      return now_ms >= wait.earliest_ms &&
             observed_rank(reports.front(), which) == health::ServiceRank::kServing;
    bool has_failed = false;
    for (const ObserverReport& report : reports) {
      const std::optional<health::ServiceRank> rank = observed_rank(report, which);
      if (rank && *rank < health::ServiceRank::kImpaired) return true;
      has_failed = has_failed || rank;
    }
    return !has_failed;
  });
  for (auto& [which, wait] : waits_) {
    if (now_ms >= wait.votes_ms) wait.stage = Wait::Stage::kOverdue;
  }
}

std::set<std::string> UnprovenAddresses::addresses() const {
  std::set<std::string> all;
  for (const auto& [which, wait] : waits_) {
    if (wait.stage != Wait::Stage::kPresumed) all.insert(which.second);
  }
  return all;
}

std::vector<std::string> UnprovenAddresses::unreached(
    std::span<const wire::RegionHealthVerdict> verdicts) const {
  std::vector<std::string> found;
  for (const auto& [which, wait] : waits_) {
    const auto verdict = std::ranges::find(verdicts, which.first, &wire::RegionHealthVerdict::region);
    if (wait.stage == Wait::Stage::kOverdue &&
        (verdict == verdicts.end() || !is_failing(*verdict, which.second)))
      found.push_back(which.second);
  }
  return found;
}

void UnprovenAddresses::add_faults(std::vector<wire::RegionHealthVerdict>& verdicts) const {
  for (const auto& [key, wait] : waits_) {
    if (wait.stage == Wait::Stage::kPresumed) continue;
    const auto& [region, address] = key;
    auto verdict = std::ranges::find(verdicts, region, &wire::RegionHealthVerdict::region);
    if (verdict == verdicts.end()) verdict = verdicts.insert(verdict, {region, {}, {}, 0, {}});
    if (is_failing(*verdict, address)) continue;
    verdict->faults.push_back(
        {address, "", wire::AddressFaultState::kFailing, std::string(health::kUnprovenReason)});
    health::keep_worst_faults(verdict->faults);
  }
}

}  // namespace meridian::verdicts
