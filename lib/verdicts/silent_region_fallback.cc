#include "lib/verdicts/silent_region_fallback.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "lib/health/fault_reasons.h"
#include "lib/verdicts/restart_allowance.h"

namespace meridian::verdicts {
namespace {

// A partition explains neither a refusal, nor a failure that shows inside the region.
bool is_certainly_dead(const wire::RegionHealthVerdict& verdict) {
  return verdict.state == wire::RegionHealthState::kDead &&
         std::ranges::any_of(verdict.votes, [&](const wire::RegionHealthVote& vote) {
           return health::is_refusal_reason(vote.why) || vote.region == verdict.region;
         });
}

bool is_silent_to_one_location(const wire::RegionHealthVerdict& verdict) {
  return verdict.state == wire::RegionHealthState::kDead && verdict.votes.size() == 1 &&
         !is_certainly_dead(verdict);
}

}  // namespace

// Regions seldom die together, so those that fell silent together are more likely behind a partition.
bool SilentRegionFallback::is_partitioned() const {
  constexpr std::int64_t kTogetherMs = 10'000;
  auto times_ms = silent_since_ms_ | std::views::values | std::ranges::to<std::vector>();
  std::ranges::sort(times_ms);
  return std::ranges::adjacent_find(times_ms, [](auto a, auto b) { return b - a <= kTogetherMs; }) !=
         times_ms.end();
}

void SilentRegionFallback::update(const std::vector<wire::RegionHealthVerdict>& verdicts, bool are_all_dead,
                                  std::int64_t now_ms) {
  std::map<std::string, std::int64_t> before = std::exchange(silent_since_ms_, {});
  for (const wire::RegionHealthVerdict& verdict : verdicts) {
    if (is_silent_to_one_location(verdict))
      silent_since_ms_[verdict.region] = before.try_emplace(verdict.region, now_ms).first->second;
  }
  // During a restart, clients would cache a worse address for longer than the outage lasts. That is no reason
  // to send back clients that have left the refusing region already.
  if (!are_all_dead)
    due_ms_ = std::ranges::any_of(verdicts, is_certainly_dead) ? std::optional(now_ms) : std::nullopt;
  else if (!due_ms_)
    due_ms_ = now_ms + RestartAllowance::kMaxOutageMs;
  are_all_dead_ = are_all_dead;
  is_due_ = are_all_dead && now_ms >= *due_ms_;
}

void SilentRegionFallback::apply(const std::set<std::string>& reached,
                                 std::vector<wire::RegionHealthVerdict>& verdicts, bool do_all_fail) const {
  const auto choose = [&](const auto& is_chosen) {
    bool has_chosen = false;
    for (wire::RegionHealthVerdict& verdict : verdicts | std::views::filter(is_chosen)) {
      verdict.state = wire::RegionHealthState::kIll;
      has_chosen = true;
    }
    return has_chosen;
  };
  const auto may_be_cut_off = [&](const wire::RegionHealthVerdict& each) {
    return is_silent_to_one_location(each) && reached.contains(each.region);
  };
  const bool prefers_silent =
      (is_due_ && std::ranges::any_of(verdicts, is_certainly_dead)) || (do_all_fail && is_partitioned());
  if (prefers_silent && choose(may_be_cut_off)) return;
  if (are_all_dead_ && std::ranges::any_of(verdicts, &wire::RegionHealthVerdict::is_new))
    choose([](const auto& each) { return each.state == wire::RegionHealthState::kDead && !each.is_new; });
}

}  // namespace meridian::verdicts
