#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cli/doctor/ask_servers.h"
#include "control-plane/cli/doctor/findings.h"
#include "lib/net/tls.h"
#include "lib/wire/json.h"

namespace meridian::doctor {

// The API of a control plane, as the user's login opens it. Both block until they are answered.
struct FleetApiCallbacks {
  std::function<Result<wire::Json>(const std::string& target)> get;
  // All pages of a list, which is the member `name` of the answers.
  std::function<Result<std::vector<wire::Json>>(const std::string& target, std::string_view name)> list;
};

struct ControlNodeStatus {
  std::string url = {};
  ProbeResponse ready = {};    // /readyz
  ProbeResponse metrics = {};  // /metrics
};

struct FleetEdgeStatus {
  std::string name = {};
  wire::Json record = {};  // as the API has it
  std::optional<ProbeResponse::ClockOffset> clock_offset = {};
  std::optional<wire::Json> status = {};  // the edge's answer at /readyz
  std::string status_error = {};
};

// The status that the control plane and the edges report.
struct FleetStatus {
  std::vector<ControlNodeStatus> nodes = {};
  std::string api_error = {};  // why the API does not answer; nothing below is known then
  std::vector<FleetEdgeStatus> edges = {};
  bool has_all_reports =
      false;  // or the node that was asked has just started, and takes edges for unreachable
  wire::Json overview = {};
};

// `urls`: the nodes; `trust`: how their certificates are checked.
[[nodiscard]] Result<FleetStatus> collect_fleet_status(const std::vector<std::string>& urls,
                                                       const TlsClientOptions& trust,
                                                       const FleetApiCallbacks& calls);

// As FileCheck, for a fleet.
struct FleetCheck {
  std::string_view name;
  void (*run)(const FleetStatus&, Findings&);
};
std::span<const FleetCheck> fleet_checks();

// The subject of a finding about the fleet as a whole.
inline constexpr std::string_view kFleet = "the fleet";

}  // namespace meridian::doctor
