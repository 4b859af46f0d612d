#pragma once

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cli/doctor/findings.h"
#include "control-plane/cli/doctor/probe_servers.h"
#include "lib/net/tls/tls.h"
#include "lib/wire/json.h"

namespace meridian::doctor {

// Blocking callbacks for the control plane API, authenticated with the user's saved login.
struct FleetApiCallbacks {
  std::function<Result<wire::Json>(const std::string& target)> get;
  // Fetches all pages of a list. `name` is the JSON member that holds the items.
  std::function<Result<std::vector<wire::Json>>(const std::string& target, std::string_view name)> list;
  std::string token = {};  // for requests to each single node
};

struct ControlNodeStatus {
  std::string url = {};
  ProbeResponse ready = {};    // response to GET /readyz
  ProbeResponse metrics = {};  // response to GET /metrics
  bool has_public_metrics = false;
};

struct FleetEdgeStatus {
  std::string name = {};
  wire::Json record = {};  // the edge's item in GET /v1/edges
  std::optional<ProbeResponse::ClockOffset> clock_offset = {};
  std::optional<wire::Json> status = {};  // the edge's response to GET /readyz
  std::string status_error = {};
};

// The status that the control nodes and the edges report.
struct FleetStatus {
  std::vector<ControlNodeStatus> nodes = {};
  std::string api_error = {};  // error from the control plane API; if set, `edges` and `overview` are empty
  std::vector<FleetEdgeStatus> edges = {};
  wire::Json overview = {};
  bool has_site_tokens = false;             // known only to an administrator
  std::optional<wire::Json> problems = {};  // GET /v1/problems; nullopt if the node's release lacks the route
};

// Collects the status of the control nodes at `urls` and of all edges. `trust` configures the verification of
// the nodes' certificates.
[[nodiscard]] Result<FleetStatus> collect_fleet_status(const std::vector<std::string>& urls,
                                                       const TlsClientOptions& trust,
                                                       const FleetApiCallbacks& calls);

// A named check of a whole fleet's status; compare ConfigFileCheck.
struct FleetDiagnosticCheck {
  std::string_view name;
  void (*run)(const FleetStatus&, DiagnosticFindings&);
};
std::span<const FleetDiagnosticCheck> fleet_checks();

// The location shown for findings about the fleet as a whole.
inline constexpr std::string_view kFleetLocation = "the fleet";

}  // namespace meridian::doctor
