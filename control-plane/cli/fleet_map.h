#pragma once

#include <optional>
#include <string>

#include "config/fleet_config.h"
#include "control-plane/cli/commands.h"
#include "control-plane/cli/session.h"
#include "control-plane/steering/client_load.h"
#include "control-plane/steering/snapshot.h"
#include "lib/base/result.h"

namespace meridian::cli {

// A fleet, and the map that says which region serves whom.
struct FleetSteeringMap {
  std::string source;  // of the document, for errors
  config::FleetConfig fleet;
  control::steering::SteeringSnapshot now;
  steering::SteeringMap map;
  control::steering::ClientLoad load = {};  // that edges have counted; empty: it is estimated
  // The log entry with the control plane's current map, and its time. `seq` is unset if the map follows from
  // the document alone.
  std::optional<std::uint64_t> seq = std::nullopt;
  std::int64_t since_ms = 0;
};

// The document of a file, with all regions up; "-" stands for standard input.
[[nodiscard]] Result<FleetSteeringMap> map_from_config_file(const std::string& file);
// Asks the control plane for its map, the health of the regions and their drains.
[[nodiscard]] Result<FleetSteeringMap> fetch_current_map(ApiSession& session);
// The same fleet with another document, in the same health and with the same load. The map stays.
FleetSteeringMap with_fleet_config(FleetSteeringMap map, config::FleetConfig document);
// With the login of the options.
[[nodiscard]] Result<std::unique_ptr<ApiSession>> open_session(const Options& options);
// An empty name of a file stands for the control plane.
[[nodiscard]] Result<FleetSteeringMap> load_steering_map(const Options& options, const std::string& file);

}  // namespace meridian::cli
