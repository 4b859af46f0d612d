#include "lib/verdicts/silent_region_fallback.h"

#include <algorithm>

#include "lib/health/fault_reasons.h"
#include "lib/verdicts/restart_allowance.h"

namespace meridian::verdicts {
namespace {

bool is_dead_by_refusal(const wire::RegionHealthVerdict& verdict) {
  return verdict.state == wire::RegionHealthState::kDead &&
         std::ranges::any_of(verdict.votes, health::is_refusal_reason, &wire::RegionHealthVote::why);
}

}  // namespace

void SilentRegionFallback::update(const std::vector<wire::RegionHealthVerdict>& verdicts, bool are_all_dead,
                                  std::int64_t now_ms) {
  // During a restart, clients would cache a worse address for longer than the outage lasts. That is no reason
  // to send back clients that have left the refusing region already.
  if (!are_all_dead)
    due_ms_ = std::ranges::any_of(verdicts, is_dead_by_refusal) ? std::optional(now_ms) : std::nullopt;
  else if (!due_ms_)
    due_ms_ = now_ms + RestartAllowance::kMaxOutageMs;
  is_due_ = are_all_dead && now_ms >= *due_ms_;
}

void SilentRegionFallback::apply(const std::set<std::string>& reached,
                                 std::vector<wire::RegionHealthVerdict>& verdicts) const {
  if (!is_due_ || std::ranges::none_of(verdicts, is_dead_by_refusal)) return;
  for (wire::RegionHealthVerdict& verdict : verdicts) {
    if (verdict.votes.size() == 1 && !is_dead_by_refusal(verdict) && reached.contains(verdict.region))
      verdict.state = std::min(verdict.state, wire::RegionHealthState::kIll);
  }
}

}  // namespace meridian::verdicts
