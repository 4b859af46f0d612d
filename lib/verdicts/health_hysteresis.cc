#include "lib/verdicts/health_hysteresis.h"

#include <algorithm>
#include <utility>

#include "lib/base/backoff.h"
#include "lib/health/fault_reasons.h"

namespace meridian::verdicts {
namespace {

// Returns a key that identifies the verdict change that the votes call for, or "" if they match the current
// verdict. The caller restarts the hold time whenever the key changes. The key for a state change omits
// `unreachable_from`, so that changes to that list do not delay the new state.
std::string pending_change_key(const wire::RegionHealthVerdict& in_force, const VoteTally& count) {
  std::string text(name_of(count.state));
  if (count.state != in_force.state) return text;
  if (count.unreachable_from == in_force.unreachable_from) return {};
  for (const std::string& from : count.unreachable_from) text.append(" ").append(from);
  return text;
}

// Returns true if `to` has a worse health state than `from`. With equal states, returns true if
// `to.unreachable_from` has a region that `from.unreachable_from` lacks. The result can therefore be true in
// both directions.
template <class From, class To>
bool is_worse_anywhere(const From& from, const To& to) {
  if (from.state != to.state) return to.state > from.state;
  return !std::includes(from.unreachable_from.begin(), from.unreachable_from.end(),
                        to.unreachable_from.begin(), to.unreachable_from.end());
}

// An observer also calls a region up while its first probes fail, but then abstains on the addresses.
bool proves_service(const VoteTally& count) {
  return count.state == wire::RegionHealthState::kUp && !count.votes.empty() && count.addresses &&
         count.addresses->undecided.empty();
}

}  // namespace

HealthVoteCounter::Regions HealthHysteresis::overloaded_regions(std::int64_t now_ms) const {
  // A region that is really lost during an overload must still be dead within 30 s.
  constexpr std::int64_t kMaxSilenceMs = 20'000;
  HealthVoteCounter::Regions regions;
  for (const auto& [region, reported_ms] : overloaded_ms_) {
    if (now_ms - reported_ms < kMaxSilenceMs) regions.insert(region);
  }
  return regions;
}

bool HealthHysteresis::are_all_down() const {
  return regions_.size() > 1 && std::ranges::none_of(regions_, [](const auto& each) {
           return each.second.state == wire::RegionHealthState::kUp;
         });
}

// While all regions are down, clients use their nearest. The first to return would get all of them, so
// regions that recover together return together.
bool HealthHysteresis::awaits_other_recoveries(const Region& region, std::int64_t now_ms) const {
  return are_all_down() && now_ms - region.pending_since_ms < 2 * settle_ms_ &&
         std::ranges::any_of(
             regions_,
             [&](const auto& each) {
               return !each.second.pending_change.empty() &&
                      now_ms - each.second.pending_since_ms < settle_ms_;
             });
}

std::int64_t HealthHysteresis::required_hold_time_ms(const wire::RegionHealthVerdict& in_force,
                                                     const VoteTally& count) const {
  if (count.state > in_force.state) return count.is_conclusive ? 0 : settle_ms_;
  const bool is_better = is_worse_anywhere(count, in_force);
  // Damping keeps clients at other regions, so it is of no use while all are down.
  const bool is_needed = count.state == wire::RegionHealthState::kUp && are_all_down();
  if (!is_better || in_force.relapses == 0 || is_needed) return settle_ms_;
  return std::max(settle_ms_, Backoff(kFirstHoldMs, kMaxHoldMs).delay_ms(in_force.relapses - 1));
}

std::optional<wire::RegionHealthVerdict> HealthHysteresis::verdict_if_changed(
    const std::string& region, const wire::RegionHealthVerdict* in_force, std::int64_t age_ms,
    const VoteTally& count, std::int64_t now_ms) {
  if (count.reports_overload) overloaded_ms_[region] = now_ms;
  std::optional<wire::RegionHealthVerdict> changed =
      verdict_if_region_state_changed(region, in_force, age_ms, count, now_ms);
  if (now_ms - warmup_start_ms_.value_or(now_ms) < warmup_ms_) return changed;
  const wire::RegionHealthVerdict before =
      in_force != nullptr ? *in_force : wire::RegionHealthVerdict{region, {}, {}, 0, {}};
  wire::RegionHealthVerdict verdict = changed.value_or(before);
  // The addresses that still fail when a dead region returns have waited long enough.
  const bool returns =
      before.state == wire::RegionHealthState::kDead && verdict.state != before.state && count.addresses;
  verdict.faults = faults_[region].update_faults(returns ? count.addresses->faults : before.faults,
                                                 count.addresses, settle_ms_, now_ms, regions_[region].doubt);
  if (verdict.state == wire::RegionHealthState::kDead) verdict.faults.clear();
  // A planned stop is not reported, so it must not hide the failure that follows it.
  const auto is_stop = [](const wire::AddressFault& each) { return health::is_stop_reason(each.why); };
  if (!changed && wire::are_same_faults(verdict.faults, before.faults) &&
      std::ranges::equal(verdict.faults, before.faults, {}, is_stop, is_stop))
    return std::nullopt;
  verdict.is_new = regions_[region].is_new;
  verdict.is_last_resort = count.is_last_resort;
  return verdict;
}

std::optional<wire::RegionHealthVerdict> HealthHysteresis::verdict_if_region_state_changed(
    const std::string& region, const wire::RegionHealthVerdict* in_force, std::int64_t age_ms,
    const VoteTally& count, std::int64_t now_ms) {
  static const wire::RegionHealthVerdict kNever;
  const wire::RegionHealthVerdict& now = in_force == nullptr ? kNever : *in_force;
  const auto [found, is_first] = regions_.try_emplace(region);
  Region& known = found->second;
  constexpr auto kUp = wire::RegionHealthState::kUp;
  if (is_first || known.state != now.state || known.unreachable_from != now.unreachable_from) {
    const bool has_improved = is_first ? now.is_healthy() : is_worse_anywhere(now, known);
    if (!is_first && known.state == kUp && now.state != kUp) known.restarts.record_failure(now_ms);
    const bool has_recovered = known.state != kUp && now.state == kUp;
    if (has_recovered) known.restarts.record_recovery(now_ms);
    known = {now.state,
             now.unreachable_from,
             has_improved,
             {},
             0,
             known.restarts,
             is_first ? now.is_new && now.state != kUp : known.is_new && !has_recovered,
             known.doubt,
             known.outside_vote_ms};
  }
  known.is_new = count.is_of_new_region || (known.is_new && !(now.state == kUp && proves_service(count)));
  if (!count.is_from_inside &&
      now_ms - std::exchange(known.outside_vote_ms, now_ms).value_or(now_ms) > settle_ms_)
    known.doubt.restart(settle_ms_);
  known.doubt.record(count.clarity, settle_ms_, now_ms);
  if (count.addresses && count.addresses->is_intermittent) known.is_intermittent = true;
  if (!warmup_start_ms_) warmup_start_ms_ = now_ms;
  if (now_ms - *warmup_start_ms_ < warmup_ms_) return std::nullopt;
  const std::string other = count.is_inconclusive ? std::string() : pending_change_key(now, count);
  if (other != known.pending_change) {
    known.pending_change = other;
    known.pending_since_ms = now_ms;
  }
  if (other.empty() || now_ms - known.pending_since_ms < required_hold_time_ms(now, count))
    return std::nullopt;
  if (known.is_intermittent && now.state == wire::RegionHealthState::kIll && count.state <= now.state &&
      now_ms - known.pending_since_ms < FaultHysteresis::kIntermittentHoldFactor * settle_ms_)
    return std::nullopt;
  if (count.state < now.state && awaits_other_recoveries(known, now_ms)) return std::nullopt;
  if (count.state > now.state && !known.doubt.is_over()) return std::nullopt;
  wire::RegionHealthVerdict verdict{region, count.state, count.unreachable_from, now.relapses, count.votes};
  if (known.has_improved && is_worse_anywhere(now, count)) {
    const bool is_relapse =
        in_force != nullptr && age_ms < kRelapseMs && !now.is_new && !known.restarts.was_restart(now_ms);
    verdict.relapses = is_relapse ? now.relapses + 1 : 0;
  }
  return verdict;
}

}  // namespace meridian::verdicts
