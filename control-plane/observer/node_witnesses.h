#pragma once

#include <memory>
#include <string>
#include <vector>

#include "config/observe_config.h"
#include "control-plane/health/witness.h"
#include "lib/probe/node_observer.h"

// Code that meridian-control and meridian-dns share as observers of regions.
namespace meridian::control {

// `program`: its name. `secret_file`: of the neighbours, if the configuration has some.
// `trusts_regions`: see NodeObserver::Options.
[[nodiscard]] Result<std::unique_ptr<probe::NodeObserver>> create_node_observer(
    std::string program, const config::ObserveConfig& config, const std::string& secret_file,
    bool trusts_regions, probe::NodeObserver::Dependencies parts);

// This node, which comes first, and the neighbours that have been heard lately.
std::vector<ObserverReport> collect_node_reports(probe::NodeObserver& observer);

}  // namespace meridian::control
