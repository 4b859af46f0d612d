#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "control-plane/cli/doctor/ask_servers.h"
#include "control-plane/cli/doctor/findings.h"

namespace meridian::doctor {

// Clocks that are set by NTP never differ by more than this.
inline constexpr std::int64_t kMaxClockSkewMs = 5000;

struct ClockReading {
  std::string name = {};  // of the clock's owner
  ProbeResponse::ClockOffset offset = {};
};

// Reports the clocks that certainly differ from most of the others. With only two clocks the wrong one is
// unknown, and the finding names none as wrong.
void report_clock_skew(const std::vector<ClockReading>& clocks, Findings& to);

}  // namespace meridian::doctor
