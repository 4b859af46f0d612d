#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "config/schema/fleet_config.h"
#include "lib/base/logger.h"
#include "lib/net/loop/event_loop.h"
#include "lib/wire/region_drain.h"

namespace meridian::name_server {

// Begins a drain at the name server with this data folder, which may be running, or ends it with nullopt.
// Each drain is a file, so no writer needs a lock. The file is empty, or holds the line "now" or "withheld".
[[nodiscard]] Result<void> store_local_drain(const std::string& folder, const std::string& region,
                                             std::optional<wire::Drain> drain);

// The drains that a name server has without the control plane: those of `meridian-dns --drain`, and those of
// manual failback while there is no leader. Runs on the main loop.
class LocalDrains {
 public:
  struct Dependencies {
    EventLoop& loop;
    std::string folder;  // empty if the name server has none
    // Returns the failed regions while no leader can withhold them, and otherwise none.
    std::function<std::vector<std::string>()> leaderless_failures;
    std::function<void(const wire::Drains&)> changed;
    Logger logger;
  };

  explicit LocalDrains(Dependencies deps);

  void set_fleet_config(const config::FleetConfig& fleet);
  // Has no effect unless the region is drained.
  void end_drain(const std::string& region);
  // Returns the age of each drain, by region. An age does not depend on the clocks of other machines.
  std::map<std::string, std::int64_t> ages_ms() const;

 private:
  static constexpr std::int64_t kPollMs = 500;
  // The first probes after a start may leave a region out for a shorter time than this.
  static constexpr std::int64_t kMinFailureMs = 3000;

  void set_drain(const std::string& region, std::optional<wire::Drain> drain);
  void read_files();
  void drain_failed_regions();

  const Dependencies deps_;
  std::vector<std::string> regions_;
  wire::Drains drained_;
  bool is_failback_manual_ = false;
  std::map<std::string, std::int64_t> drain_at_ms_;  // for each failed region
  Timer timer_;
};

}  // namespace meridian::name_server
