#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "config/dns_config.h"
#include "control-plane/dns/client_areas.h"
#include "control-plane/dns/zone.h"
#include "lib/geo/locator.h"
#include "lib/net/blocking_thread.h"
#include "lib/net/event_loop.h"
#include "lib/steering/map.h"
#include "lib/wire/verdict.h"

namespace meridian::name_server {

// Makes the zone anew when the fleet's document, the health of regions or the geo data have changed. Work
// whose duration depends on the size of the geo data runs on a second thread, so that no change of the map
// waits for it. Lives on one loop.
class ZoneUpdater {
 public:
  // While clients move, and while regions are ill or return, the map changes with time.
  static constexpr std::int64_t kStepMs = 1000;

  // Where zones are made, as that may take a while. kLoop: nothing else happens there meanwhile.
  enum class BuildMode : std::uint8_t { kThread, kLoop };

  using ZoneCallback = std::function<void(std::shared_ptr<const Zone>)>;
  ZoneUpdater(EventLoop& loop, ZoneCallback on_zone, BuildMode place = BuildMode::kThread);
  ZoneUpdater(const ZoneUpdater&) = delete;
  ZoneUpdater& operator=(const ZoneUpdater&) = delete;

  void update_input(std::shared_ptr<const config::FleetZoneConfig> document);
  void update_input(std::shared_ptr<const geo::Locator> locator);
  // Regions without a verdict are well.
  void update_input(std::vector<wire::Verdict> verdicts);
  // The names of all regions that clients are to leave step by step.
  void set_draining_regions(std::vector<std::string> regions);
  // The map that the control plane's leader has made; nullptr: there is none, and the keeper makes its own.
  void set_leader_map(std::shared_ptr<const steering::SteeringMap> leaders_map);
  // At the start, when there is a locator: returns when the first zone has been taken, if there is a
  // document.
  void build_first_zone();
  // Returns true if the last zone reflects all inputs so far.
  bool is_idle() const { return !new_locator_ && !is_geo_thread_busy_ && !is_building_; }

 private:
  // The inputs of a zone. The previous map is one of them, so that few clients move.
  struct BuildInputs {
    std::shared_ptr<const config::FleetZoneConfig> document;
    std::shared_ptr<const ClientAreaIndex> areas;
    std::vector<wire::Verdict> verdicts;
    std::vector<std::string> draining;
    std::shared_ptr<const steering::SteeringMap> leaders_map;
    std::shared_ptr<const steering::SteeringMap> map;  // the last one in use
    bool has_changed = true;                           // more than the time and the verdicts
  };
  struct BuildResult {
    BuildInputs sources;
    std::shared_ptr<const Zone> zone;  // nullptr: it would be the same
    bool is_settled = false;           // time changes nothing
  };
  static BuildResult build_zone(BuildInputs sources, std::int64_t now_ms);
  void schedule_rebuild();
  void on_zone_built(BuildResult made);
  void run_geo_work();

  EventLoop& loop_;
  const ZoneCallback on_zone_;
  BuildInputs sources_;
  bool has_begun_ = false;
  bool is_building_ = false;
  bool rebuild_pending_ = false;  // a change, for the zone that is being made
  Timer step_;
  std::unique_ptr<BlockingThread> thread_;  // nullptr: the loop does all work
  // The waiting work of the second thread. Newer work replaces older work of the same kind.
  std::shared_ptr<const geo::Locator> new_locator_;
  std::shared_ptr<const Zone> narrow_zone_;  // whose scopes are not widened yet
  bool is_geo_thread_busy_ = false;
  std::unique_ptr<BlockingThread> geo_thread_;
};

}  // namespace meridian::name_server
