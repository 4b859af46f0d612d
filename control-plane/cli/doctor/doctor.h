#pragma once

#include <string>
#include <vector>

#include "control-plane/cli/doctor/findings.h"
#include "control-plane/cli/doctor/fleet.h"
#include "lib/base/result.h"

// The result of `meridian doctor`: the problems found, with consequences and remedies, and what was examined.
namespace meridian::doctor {

struct DoctorReport {
  DiagnosticFindings findings = {};
  std::vector<std::string> examined = {};
};

// Checks a configuration file, the local machine and the servers that the file names.
[[nodiscard]] Result<void> diagnose_config_file(const std::string& file, DoctorReport& to);
// Checks the Meridian programs that run in this network namespace, with their configuration files.
[[nodiscard]] Result<void> diagnose_local_machine(DoctorReport& to);
// Checks from this machine that the edge at `url` ("https://host[:port]") is reachable by HTTP/3.
[[nodiscard]] Result<void> diagnose_http3(const std::string& url, DoctorReport& to);
// Checks a fleet through its control plane. For the parameters, see collect_fleet_status().
[[nodiscard]] Result<void> diagnose_fleet(const std::vector<std::string>& urls, const TlsClientOptions& trust,
                                          const FleetApiCallbacks& calls, DoctorReport& to);

}  // namespace meridian::doctor
