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
struct FleetCalls {
  std::function<Result<wire::Json>(const std::string& target)> get;
  // All pages of a list, which is the member `name` of the answers.
  std::function<Result<std::vector<wire::Json>>(const std::string& target, std::string_view name)> list;
};

struct FleetNode {
  std::string url = {};
  Answer ready = {};    // /readyz
  Answer metrics = {};  // /metrics
};

struct FleetEdge {
  std::string name = {};
  wire::Json record = {};  // as the API has it
  std::optional<Answer::Ahead> ahead = {};
  std::optional<wire::Json> status = {};  // the edge's answer at /readyz
  std::string why_no_status = {};
};

// The status that the control plane and the edges report.
struct Fleet {
  std::vector<FleetNode> nodes = {};
  std::string refusal = {};  // why the API does not answer; nothing below is known then
  std::vector<FleetEdge> edges = {};
  bool has_heard_all = false;  // or the node that was asked has just started, and takes edges for unreachable
  wire::Json overview = {};
};

// `urls`: the nodes; `trust`: how their certificates are checked.
[[nodiscard]] Result<Fleet> look_at_fleet(const std::vector<std::string>& urls, const TlsClientOptions& trust,
                                          const FleetCalls& calls);

// As FileCheck, for a fleet.
struct FleetCheck {
  std::string_view name;
  void (*run)(const Fleet&, Findings&);
};
std::span<const FleetCheck> fleet_checks();

// The subject of a finding about the fleet as a whole.
inline constexpr std::string_view kFleet = "the fleet";

}  // namespace meridian::doctor
