#include "lib/verdicts/fault_hysteresis.h"

#include <algorithm>

#include "lib/health/service_rank.h"

namespace meridian::verdicts {

void FaultHysteresis::update_histories(const std::vector<wire::AddressFault>& in_force, std::int64_t now_ms) {
  std::erase_if(histories_, [&](const auto& each) { return now_ms - each.second.in_force_ms > kRelapseMs; });
  std::map<SiteAndAddress, History> before = histories_;
  for (auto& [key, history] : histories_) history.is_in_force = false;
  for (const wire::AddressFault& fault : in_force) {
    const auto [found, is_new] = histories_.try_emplace({fault.site, fault.address});
    History& history = found->second;
    if (is_new || !before[found->first].is_in_force) {
      const bool is_relapse = !is_new && fault.state != wire::AddressFaultState::kDraining &&
                              !history.restarts.was_restart(now_ms);
      history.restarts.record_failure(now_ms);
      if (!is_relapse) history.holds.reset();
      history.hold_ms = is_relapse ? history.holds.next_ms() : 0;
      history.voted_ms = now_ms;
      history.is_intermittent = false;
    }
    history.is_in_force = true;
    history.in_force_ms = now_ms;
    history.restarts.record_recovery(now_ms);  // the last of these calls is the one that counts
  }
}

void FaultHysteresis::update_doubts(const AddressVoteResult& count, const DoubtDelay& of_region,
                                    std::int64_t settle_ms, std::int64_t now_ms) {
  std::map<SiteAndAddress, VoteClarity> votes = count.clarity;
  std::erase_if(doubts_,
                [&](const auto& each) { return !each.second.has_doubt() && !votes.contains(each.first); });
  for (const auto& [address, clarity] : votes) doubts_.try_emplace(address, of_region);
  for (auto& [address, doubt] : doubts_)
    doubt.record(votes.try_emplace(address, VoteClarity::kWorks).first->second, settle_ms, now_ms);
}

std::vector<wire::AddressFault> FaultHysteresis::update_faults(
    const std::vector<wire::AddressFault>& in_force, const std::optional<AddressVoteResult>& count,
    std::int64_t settle_ms, std::int64_t now_ms, const DoubtDelay& of_region) {
  update_histories(in_force, now_ms);
  update_doubts(count.value_or(AddressVoteResult()), of_region, settle_ms, now_ms);
  std::vector<wire::AddressFault> faults = count ? count->faults : std::vector<wire::AddressFault>();
  std::erase_if(faults, [&](const wire::AddressFault& each) {
    return !is_beyond_doubt(each) && std::ranges::none_of(in_force, [&](const auto& known) {
      return known.address == each.address && (known.site.empty() || !each.site.empty());
    });
  });
  for (const wire::AddressFault& fault : in_force) {
    History& history = histories_[{fault.site, fault.address}];
    const bool is_voted = std::any_of(faults.begin(), faults.end(), [&](const wire::AddressFault& each) {
      return each.address == fault.address && each.site == fault.site && each.state >= fault.state &&
             (each.port == 0 || each.port == fault.port);
    });
    const bool is_undecided = !count || count->is_undecided(fault.address) ||
                              (!fault.site.empty() && count->unprobed.contains(fault.address));
    // A wider fault hides that of a site, and may still have to wait.
    const bool is_superseded =
        count && std::ranges::any_of(count->faults, [&](const wire::AddressFault& each) {
          return each.address == fault.address && each.site.empty() && !fault.site.empty() &&
                 !is_beyond_doubt(each);
        });
    if (is_voted || is_undecided || is_superseded) history.voted_ms = now_ms;
    if (count && count->is_intermittent) history.is_intermittent = true;
    const std::int64_t proof_ms = settle_ms * (history.is_intermittent ? kIntermittentHoldFactor : 1);
    if (!is_voted && now_ms - history.voted_ms < std::max(proof_ms, history.hold_ms)) faults.push_back(fault);
  }
  health::keep_worst_faults(faults);
  return faults;
}

}  // namespace meridian::verdicts
