#pragma once

#include <string>
#include <vector>

#include "control-plane/cli/doctor/findings.h"
#include "control-plane/cli/doctor/fleet.h"
#include "lib/base/result.h"

// `meridian doctor`: looks at files, machines and fleets, and says what is wrong, what that means and what to
// do.
namespace meridian::doctor {

struct DoctorReport {
  Findings findings = {};
  std::vector<std::string> examined = {};
};

// Looks at a configuration file, with the machine and the servers that it needs.
[[nodiscard]] Result<void> examine_file(const std::string& file, DoctorReport& to);
// The same for all programs of Meridian that run on this machine.
[[nodiscard]] Result<void> examine_machine(DoctorReport& to);
// `urls`, `trust`, `calls`: see look_at_fleet().
[[nodiscard]] Result<void> examine_fleet(const std::vector<std::string>& urls, const TlsClientOptions& trust,
                                         const FleetApiCallbacks& calls, DoctorReport& to);

}  // namespace meridian::doctor
