#pragma once

#include <optional>
#include <string>

#include "config/schema/fleet_config.h"
#include "control-plane/cli/client/api_session.h"
#include "control-plane/cli/commands.h"
#include "control-plane/steering/client_load.h"
#include "control-plane/steering/snapshot.h"
#include "lib/base/result.h"
#include "lib/wire/json.h"

namespace meridian::cli {

// A fleet configuration with its steering map, which assigns clients to regions.
struct FleetSteeringMap {
  std::string source;  // where the configuration came from, for error messages
  config::FleetConfig fleet;
  control::steering::SteeringSnapshot snapshot;
  steering::SteeringMap map;
  control::steering::ClientLoad load = {};  // client load measured by the edges; estimated if empty

  // Log entry number and time of the control plane's current map. `seq` is unset if the map was computed
  // locally from the configuration.
  std::optional<std::uint64_t> seq = std::nullopt;
  std::int64_t since_ms = 0;
};

// Computes the steering map for a configuration file, assuming that all regions are up. A `file` of "-" means
// standard input.
[[nodiscard]] Result<FleetSteeringMap> steering_map_from_file(const std::string& file);
// Fetches the steering map, region health and drains from the control plane.
[[nodiscard]] Result<FleetSteeringMap> fetch_steering_map(ApiSession& session);
// Returns `map` with its fleet configuration replaced. The region health, client load and steering map are
// preserved.
FleetSteeringMap replace_fleet_config(FleetSteeringMap map, config::FleetConfig document);
// Opens an API session with the saved credentials.
[[nodiscard]] Result<std::unique_ptr<ApiSession>> open_api_session(const CliOptions& options);
// Loads the steering map from `file`, or from the control plane if `file` is empty.
[[nodiscard]] Result<FleetSteeringMap> load_steering_map(const CliOptions& options, const std::string& file);

// Returns a paragraph that names the sites without a region, or "" if there are none.
std::string format_sites_without_region(const control::steering::SteeringSnapshot& snapshot);
// Writes the member "sites_without_region".
void write_sites_without_region(const control::steering::SteeringSnapshot& snapshot, wire::JsonWriter& to);

}  // namespace meridian::cli
