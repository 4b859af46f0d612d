#pragma once

#include <memory>
#include <string>
#include <vector>

#include "config/schema/observe_config.h"
#include "lib/probe/node_health_observer.h"
#include "lib/verdicts/observer_report.h"

// Region probing code shared by meridian-control and meridian-dns.
namespace meridian::control {

// Creates the health observer of a node. `program` is the program's name. `secret_file` holds the secret
// shared with the neighbours, if any are configured.
[[nodiscard]] Result<std::unique_ptr<probe::GossipingHealthObserver>> create_node_observer(
    std::string program, const config::ObserveConfig& config, const std::string& secret_file,
    probe::GossipingHealthObserver::Dependencies parts);

// Returns this node's own probe results, followed by those of the neighbours that have reported recently.
std::vector<verdicts::ObserverReport> collect_node_observer_reports(probe::GossipingHealthObserver& observer);

}  // namespace meridian::control
