#include "control-plane/cli/doctor/clocks.h"

#include <algorithm>

namespace meridian::doctor {
namespace {

// Returns a lower bound on how far clock `a` is ahead of clock `b`, given the uncertainty of both readings.
// Returns 0 if `a` may not be ahead.
std::int64_t min_ahead_ms(const ClockReading& a, const ClockReading& b) {
  return std::max<std::int64_t>(a.offset.min_ms - b.offset.max_ms, 0);
}

bool is_apart(const ClockReading& a, const ClockReading& b) {
  return std::max(min_ahead_ms(a, b), min_ahead_ms(b, a)) > kMaxClockSkewMs;
}

std::string seconds(std::int64_t ms) { return std::to_string(ms / 1000) + " s"; }

}  // namespace

void report_clock_skew(const std::vector<ClockReading>& clocks, DiagnosticFindings& to) {
  if (clocks.empty()) return;
  const auto apart_from = [&](const ClockReading& clock) {
    return std::count_if(clocks.begin(), clocks.end(),
                         [&](const ClockReading& each) { return is_apart(clock, each); });
  };
  // Use the clock that agrees with the most others as the reference.
  const ClockReading& good = *std::min_element(
      clocks.begin(), clocks.end(),
      [&](const ClockReading& a, const ClockReading& b) { return apart_from(a) < apart_from(b); });
  for (const ClockReading& clock : clocks) {
    if (!is_apart(clock, good)) continue;
    const std::int64_t ahead_ms = min_ahead_ms(clock, good), behind_ms = min_ahead_ms(good, clock);
    to.add_error(
        "the clock of " + clock.name + " is " + seconds(std::max(ahead_ms, behind_ms)) +
            (ahead_ms > 0 ? " ahead of" : " behind") + " that of " + good.name,
        "Certificates and join tokens may be refused, and stored responses count as older or younger "
        "than they "
        "are.",
        "Run `timedatectl` on both: NTP must set both clocks.");
  }
}

}  // namespace meridian::doctor
