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
struct FleetMap {
  std::string source;  // of the document, for errors
  config::FleetConfig fleet;
  control::steering::Snapshot now;
  steering::Map map;
  control::steering::ClientLoad load = {};  // that edges have counted; empty: it is estimated
  // The log entry with the control plane's current map, and its time. `seq` is unset if the map follows from
  // the document alone.
  std::optional<std::uint64_t> seq = std::nullopt;
  std::int64_t since_ms = 0;
};

// The document of a file, with all regions up; "-" stands for standard input.
[[nodiscard]] Result<FleetMap> map_of_file(const std::string& file);
// Asks the control plane for its map, the health of the regions and their drains.
[[nodiscard]] Result<FleetMap> live_map(Session& session);
// The same fleet with another document, in the same health and with the same load. The map stays.
FleetMap with_document(FleetMap map, config::FleetConfig document);
// With the login of the options.
[[nodiscard]] Result<std::unique_ptr<Session>> open_session(const Options& options);
// An empty name of a file stands for the control plane.
[[nodiscard]] Result<FleetMap> map_of(const Options& options, const std::string& file);

}  // namespace meridian::cli
