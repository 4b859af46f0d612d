#pragma once

#include <functional>
#include <memory>
#include <string>

#include "config/schema/edge_config.h"
#include "edge/control/fleet_config_loader.h"
#include "edge/server/active_sites.h"
#include "lib/base/logger.h"
#include "lib/base/result.h"
#include "lib/stats/metrics.h"

namespace meridian::edge {

// Produces the configuration of an edge from its own file and from the fleet configuration, and decides which
// version of the latter applies. Main thread only.
class ConfigLoader {
 public:
  using Load = FleetConfigLoader::Load;
  // Callbacks that activate a configuration.
  struct Actions {
    // Calls load() and applies the result. Returns a summary for operators.
    std::function<Result<std::string>()> reload;
    // Applies a configuration that differs from the active one only in its sites' access requirements.
    std::function<Result<void>(const config::EdgeConfig&)> replace_sites;
  };
  // `load_file` reads the edge's own file. `counters` holds the main thread's counters.
  ConfigLoader(Load load_file, ActiveSites& sites, stats::ThreadCounters& counters, Logger logger);

  // In an upgrade, the memory of the old process counts as available. Call before the first load().
  void set_predecessor_memory(std::uint64_t bytes) { predecessor_bytes_ = bytes; }
  // Reads the file again, and combines it with the accepted version of the fleet configuration.
  [[nodiscard]] Result<config::EdgeConfig> load();
  // Tries to apply a version of the fleet configuration, and logs the result. If the version is rejected, the
  // previous one stays active. The rejected version's `require` rules are added to it, so that newly
  // protected paths are not left open.
  void apply_fleet_config(const std::shared_ptr<const DesiredFleetConfig>& overlay, const Actions& actions);
  const FleetConfigLoader& fleet_config_loader() const { return fleet_; }
  FleetConfigLoader& fleet_config_loader() { return fleet_; }

 private:
  void apply_memory_budget(config::EdgeConfig& config);
  void add_access_rules_of_rejected_config(const std::string& subject, const Actions& actions);

  FleetConfigLoader fleet_;
  ActiveSites& sites_;
  stats::ThreadCounters& counters_;
  const Logger logger_;
  std::uint64_t predecessor_bytes_ = 0;
  std::uint64_t available_bytes_ = 0;  // 0 before the first load()
};

}  // namespace meridian::edge
