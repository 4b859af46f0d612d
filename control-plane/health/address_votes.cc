#include "control-plane/health/address_votes.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <tuple>
#include <utility>

#include "lib/wire/text.h"

namespace meridian::control {
namespace {

using wire::AddressFault;

// Length limit for a fault's reason: a verdict lists one reason per fault and must fit in a log entry.
constexpr std::size_t kMaxFaultReasonBytes = 200;

bool votes_on_address(const ProbeResultWithObserver& statement, const std::string& address) {
  const wire::HealthObservation& seen = *statement.observation;
  return seen.state != wire::RegionHealthState::kDead && seen.faults &&
         std::find(seen.abstains.begin(), seen.abstains.end(), address) == seen.abstains.end();
}

const AddressFault* find_fault(const ProbeResultWithObserver& statement, const std::string& site,
                               const std::string& address) {
  const std::vector<AddressFault>& faults = *statement.observation->faults;
  const auto found = std::find_if(faults.begin(), faults.end(), [&](const AddressFault& each) {
    return each.address == address && each.site == site;
  });
  return found == faults.end() ? nullptr : &*found;
}

// Counts the votes on one address. Returns a fault if a majority of the voting regions reports one; otherwise
// nullopt. If the reports differ in severity, the mildest is returned.
std::optional<AddressFault> vote_on(const std::string& site, const std::string& address,
                                    std::span<const ProbeResultWithObserver> statements) {
  std::map<std::string_view, int> lead_by_region;  // per voting region: "faulty" votes minus "healthy" votes
  std::optional<AddressFault> mildest;
  for (const ProbeResultWithObserver& each : statements) {
    if (!votes_on_address(each, address)) continue;
    const AddressFault* const fault = find_fault(each, site, address);
    lead_by_region[each.report->region] += fault != nullptr ? 1 : -1;
    if (fault == nullptr || (mildest && mildest->state <= fault->state)) continue;
    mildest = *fault;
    mildest->why = wire::truncate_utf8(each.report->observer + ": " + fault->why, kMaxFaultReasonBytes);
  }
  const auto votes = static_cast<std::size_t>(std::count_if(
      lead_by_region.begin(), lead_by_region.end(), [](const auto& each) { return each.second > 0; }));
  return 2 * votes > lead_by_region.size() ? mildest : std::nullopt;
}

}  // namespace

std::optional<AddressVoteResult> count_address_votes(std::span<const ProbeResultWithObserver> others,
                                                     std::span<const ProbeResultWithObserver> own) {
  bool is_reached = false;
  // (site, address) pairs with a reported fault.
  std::set<std::pair<std::string, std::string>> reported_faults;
  std::set<std::string> doubted;
  for (const std::span<const ProbeResultWithObserver> statements : {others, own}) {
    for (const ProbeResultWithObserver& each : statements) {
      is_reached = is_reached || each.observation->state != wire::RegionHealthState::kDead;
      doubted.insert(each.observation->abstains.begin(), each.observation->abstains.end());
      if (!each.observation->faults) continue;
      for (const AddressFault& fault : *each.observation->faults)
        reported_faults.emplace(fault.site, fault.address);
    }
  }
  if (!is_reached) return std::nullopt;
  const auto has_voter = [](std::span<const ProbeResultWithObserver> statements, const std::string& address) {
    return std::any_of(statements.begin(), statements.end(),
                       [&](const ProbeResultWithObserver& each) { return votes_on_address(each, address); });
  };
  AddressVoteResult count;
  for (const auto& [site, address] : reported_faults) {
    std::optional<AddressFault> fault = vote_on(site, address, has_voter(others, address) ? others : own);
    if (fault) count.faults.push_back(*std::move(fault));
  }
  for (const std::string& address : doubted) {
    if (!has_voter(others, address) && !has_voter(own, address)) count.undecided.push_back(address);
  }
  return count;
}

void sort_and_dedup_faults(std::vector<AddressFault>& faults) {
  std::stable_sort(faults.begin(), faults.end(), [](const AddressFault& a, const AddressFault& b) {
    return std::tie(a.site, a.address, b.state) < std::tie(b.site, b.address, a.state);
  });
  const auto is_same = [](const AddressFault& a, const AddressFault& b) {
    return a.site == b.site && a.address == b.address;
  };
  faults.erase(std::unique(faults.begin(), faults.end(), is_same), faults.end());
  if (faults.size() > wire::kMaxFaults) faults.resize(wire::kMaxFaults);
}

}  // namespace meridian::control
