#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "config/fleet_config.h"
#include "control-plane/api/problem.h"
#include "control-plane/cluster/edge_reports.h"
#include "control-plane/log/config_history.h"

// Some blocks of the fleet's document make the leader write log entries at which older nodes stop. A node
// refuses to turn such a block on while an edge reports an older node. A block that is on needs no check:
// failover must not depend on nodes that are away.
namespace meridian::control {

struct ReportedOlderNode {
  wire::OutdatedControlNode node;
  std::string edge;  // the edge that reports it
};

// The oldest node that an edge reports. Silent edges do not count. Returns nullopt if no edge knows an older
// node.
std::optional<ReportedOlderNode> oldest_reported_node(const EdgeReports& reports,
                                                      const Membership::Edges& edges, std::int64_t now_ms);

// The refusal of a document that turns on a block whose entries `oldest` cannot read. Returns nullopt if the
// document may be applied. May read the newest document of `history`, which takes up to a second.
std::optional<ApiResponse> check_node_compatibility(const config::FleetConfig& document,
                                                    const ConfigHistory& history,
                                                    const ReportedOlderNode& oldest);

}  // namespace meridian::control
