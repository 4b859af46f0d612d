#pragma once

#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "config/fleet_config.h"
#include "control-plane/api/problem.h"
#include "control-plane/log/config_history.h"
#include "control-plane/log/membership.h"
#include "control-plane/rollout/observed_edge.h"
#include "lib/net/address_rules.h"
#include "lib/wire/fleet_config.h"

namespace meridian::control {

// A request for a new configuration: {"document": TEXT, "message": TEXT, "stages": [...], "error_budget_ppm":
// N}. Only the document is required.
struct ConfigRequest {
  std::string document;
  std::string message;
  std::vector<wire::RolloutStage> stages;  // none: those of the document
  std::optional<std::uint64_t> error_budget_ppm;
};
[[nodiscard]] Result<ConfigRequest> parse_config_request(std::string_view body);

// A request for a rollback: {"to": N, "message": TEXT}. Both members are optional, and so is the body.
struct RollbackRequest {
  std::uint64_t to = 0;  // 0: the version before
  std::string message;
};
[[nodiscard]] Result<RollbackRequest> parse_rollback_request(std::string_view body);

// The plan for a request: its own stages, or else those of the document, and a last stage with all other
// edges.
[[nodiscard]] Result<wire::RolloutPlan> build_rollout_plan(const ConfigRequest& request,
                                                           const config::FleetConfig& document);

// Refuses a stage that names a region or a label of no edge: the stage would end at once, and the version
// would go to all other edges. `edges`: those of the cluster. While there are none, only the document's
// regions are known.
[[nodiscard]] Result<void> check_stages(const wire::RolloutPlan& plan, const config::FleetConfig& document,
                                        const Membership::Edges& edges);

// The document of a version; empty when there is no version, or when its text can no longer be read.
config::FleetConfig parse_version_config(const ConfigVersion* version);

// An error with this sentence and the list of existing names.
Failure unknown_name_error(const std::string& sentence, const std::set<std::string>& known);

// A request that has been read and checked whole.
struct CheckedConfig {
  ConfigRequest request;
  config::FleetConfig document;
  wire::RolloutPlan plan;
};
// Checks a request; a long document takes a second. `origins`: the addresses that origins may have; nullptr:
// any. The error is the answer to the client.
[[nodiscard]] Expected<CheckedConfig, ApiResponse> check_config(std::string_view body,
                                                                const OutboundAddressRules* origins,
                                                                const Membership::Edges& edges);

// The changes that a document would make, and on which edges in which order, as JSON: {"version", "changes":
// [...], "stages": [{"stage", "wait_ms", "edges": [...]}], "touched": N}.
std::string rollout_plan_json(const ConfigHistory& history, const config::FleetConfig& document,
                              const wire::RolloutPlan& plan, std::span<const ObservedEdge> edges);

// Writes a version without its text to an open object.
void write_version(const ConfigVersion& version, wire::JsonWriter& to);

}  // namespace meridian::control
