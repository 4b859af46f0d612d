#include "control-plane/health/leader_verdict_filter.h"

#include <algorithm>
#include <utility>

namespace meridian::control {
namespace {

bool adds_failure(const wire::RegionHealthVerdict& verdict, const wire::RegionHealthVerdict& before) {
  if (verdict.state != before.state) return verdict.state > before.state;
  return std::ranges::any_of(verdict.faults, [&](const wire::AddressFault& fault) {
    return std::ranges::none_of(before.faults, [&](const wire::AddressFault& each) {
      return each.address == fault.address && each.site == fault.site;
    });
  });
}

}  // namespace

void LeaderVerdictFilter::record_contact(bool has_contact, std::int64_t now_ms) {
  constexpr std::int64_t kReconnectMs = 1000;
  if (has_contact || !contact_ms_) contact_ms_ = now_ms;
  if (now_ms - *contact_ms_ > kReconnectMs) distrusted_until_ms_ = now_ms + kCorrectionMs;
}

std::vector<wire::RegionHealthVerdict> LeaderVerdictFilter::update(
    const std::function<VoteClarity(const wire::RegionHealthVerdict&)>& own_votes, std::int64_t now_ms) {
  if (received_ == accepted_ && withheld_since_ms_.empty()) return {};
  const std::vector<wire::RegionHealthVerdict> before = std::exchange(accepted_, {});
  std::map<std::string, std::int64_t> withheld_since_ms = std::exchange(withheld_since_ms_, {});
  std::vector<wire::RegionHealthVerdict> changed;
  for (const wire::RegionHealthVerdict& verdict : received_) {
    const auto old = std::ranges::find(before, verdict.region, &wire::RegionHealthVerdict::region);
    const bool is_known = old != before.end();
    // The verdicts of a partition take longer to end than new ones take to be corrected.
    const std::int64_t until_ms =
        distrusted_until_ms_ + (withheld_since_ms.contains(verdict.region) ? kCorrectionMs : 0);
    if (now_ms < until_ms && adds_failure(verdict, is_known ? *old : wire::RegionHealthVerdict())) {
      const std::int64_t since_ms = withheld_since_ms.try_emplace(verdict.region, now_ms).first->second;
      const VoteClarity own = own_votes(verdict);
      if (own == VoteClarity::kWorks || (own == VoteClarity::kInDoubt && now_ms - since_ms < kCorrectionMs)) {
        withheld_since_ms_[verdict.region] = own == VoteClarity::kWorks ? now_ms : since_ms;
        if (is_known) accepted_.push_back(*old);
        continue;
      }
    }
    accepted_.push_back(verdict);
    if (!is_known || *old != verdict) changed.push_back(verdict);
  }
  return changed;
}

}  // namespace meridian::control
