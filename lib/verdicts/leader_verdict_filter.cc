#include "lib/verdicts/leader_verdict_filter.h"

#include <algorithm>

namespace meridian::verdicts {

std::vector<wire::RegionHealthVerdict> LeaderVerdictFilter::update(
    const std::function<bool(const wire::RegionHealthVerdict&)>& is_disputed) {
  if (!is_withholding()) return {};
  const std::vector<wire::RegionHealthVerdict> all_before = std::exchange(accepted_, {});
  std::vector<wire::RegionHealthVerdict> changed;
  for (wire::RegionHealthVerdict verdict : received_) {
    const auto old = std::ranges::find(all_before, verdict.region, &wire::RegionHealthVerdict::region);
    const wire::RegionHealthVerdict before =
        old != all_before.end() ? *old : wire::RegionHealthVerdict{verdict.region, {}, {}, 0, {}};
    std::erase_if(verdict.faults, [&](const wire::AddressFault& fault) {
      const auto is_same = [&](const wire::AddressFault& each) {
        return each.address == fault.address && each.site == fault.site;
      };
      return before.state != wire::RegionHealthState::kDead && std::ranges::none_of(before.faults, is_same) &&
             is_disputed({verdict.region, {}, {}, 0, {}, {fault}});
    });
    if (verdict.state > before.state && is_disputed({verdict.region, verdict.state, {}, 0, {}}))
      verdict = before;
    if (old == all_before.end() || before != verdict) changed.push_back(verdict);
    accepted_.push_back(std::move(verdict));
  }
  return changed;
}

}  // namespace meridian::verdicts
