#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "control-plane/cli/doctor/findings.h"
#include "control-plane/cli/doctor/probe_servers.h"

namespace meridian::doctor {

// Maximum tolerated clock skew between two machines. Clocks synchronized by NTP never differ by this much.
inline constexpr std::int64_t kMaxClockSkewMs = 5000;

struct ClockReading {
  std::string name = {};  // name of the machine whose clock was read
  ProbeResponse::ClockOffset offset = {};
};

// Reports clocks that definitely differ from the majority. With only two clocks the faulty one is unknown, so
// the finding only states the difference.
void report_clock_skew(const std::vector<ClockReading>& clocks, DiagnosticFindings& to);

}  // namespace meridian::doctor
