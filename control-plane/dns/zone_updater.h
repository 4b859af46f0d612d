#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/schema/dns_config.h"
#include "control-plane/dns/client_area_index.h"
#include "control-plane/dns/http3_records.h"
#include "control-plane/dns/zone.h"
#include "control-plane/steering/map_follower.h"
#include "lib/base/thread.h"
#include "lib/geo/locator.h"
#include "lib/net/loop/blocking_thread.h"
#include "lib/net/loop/event_loop.h"
#include "lib/net/loop/retried_writes.h"
#include "lib/steering/map.h"
#include "lib/wire/region_drain.h"
#include "lib/wire/verdict.h"

namespace meridian::name_server {

// Rebuilds the DNS zone when the fleet configuration, region health or GeoIP data changes. Work that scales
// with the GeoIP data runs on a second thread, so that it never delays a steering map change. Used from one
// event loop.
class ZoneUpdater {
 public:
  // Rebuild interval while the steering map changes over time: while traffic is being shifted, or regions are
  // degraded or recovering.
  static constexpr std::int64_t kStepMs = 1000;

  // Selects where zones are built, which can be slow. kLoop blocks the event loop during a build.
  enum class BuildMode : std::uint8_t { kThread, kLoop };

  using ZoneCallback = std::function<void(std::shared_ptr<const Zone>)>;
  ZoneUpdater(EventLoop& loop, ZoneCallback on_zone, BuildMode place = BuildMode::kThread);
  ZoneUpdater(const ZoneUpdater&) = delete;
  ZoneUpdater& operator=(const ZoneUpdater&) = delete;

  void set_input_and_rebuild(std::shared_ptr<const config::FleetZoneConfig> zone_config);
  void set_input_and_rebuild(std::shared_ptr<const geo::GeoLocator> locator);
  // Sets the regions' health verdicts. Regions without a verdict count as healthy.
  void set_input_and_rebuild(std::vector<wire::RegionHealthVerdict> verdicts);
  void set_quic_probe_results(QuicProbeResults results);
  // Sets the regions from which clients are moved away; see EffectiveDrains::Callback.
  void set_drains(wire::Drains drains, bool differ_from_log = false);
  // While true, the leader's map is not followed, because it comes from a restored log.
  void set_own_steering(bool is_own);
  // Sets the steering map from the control plane's leader. With nullptr, the map is computed locally.
  void set_leader_steering_map(std::shared_ptr<const steering::SteeringMap> leaders_map);
  // Saves the map in `folder` while this name server steers on its own, so that a restart skips no step of a
  // ramp or drain. Call before the first zone. "" disables this.
  void set_data_folder(std::string folder) { sources_.data_folder = std::move(folder); }
  // Returns the regions that are ramping up in the answers, each with the Unix time of its first step.
  std::map<std::string, std::int64_t> ramps() const;
  // Indexes the GeoIP data in the background, so that build_first_zone() need not. Optional.
  void prepare_first_zone();
  // Call once at startup, after the GeoIP locator is set. If there is a fleet configuration, builds and
  // publishes the first zone before returning.
  void build_first_zone();
  // Returns true if the last zone reflects all inputs so far.
  bool is_idle() const { return !new_locator_ && !is_geo_thread_busy_ && !is_building_; }

 private:
  // The inputs of a zone build. They include the previous steering map, so that as few clients as possible
  // are moved.
  struct BuildInputs {
    std::shared_ptr<const config::FleetZoneConfig> zone_config;
    std::shared_ptr<const ClientAreaIndex> areas;
    std::vector<wire::RegionHealthVerdict> verdicts;
    wire::Drains drains;
    bool do_drains_differ = false;    // from those that the leader's map reflects
    bool is_leader_restored = false;  // true if set_own_steering() was on at any time since the last build
    control::steering::MapFollower follower;
    std::string data_folder;
    QuicProbeResults quic;
    std::shared_ptr<const steering::SteeringMap> leaders_map;
    std::shared_ptr<const steering::SteeringMap> map;  // the steering map most recently in use

    // True if the zone must be rebuilt even if the client-to-region routing is unchanged.
    bool has_changed = true;
  };
  struct BuildResult {
    BuildInputs sources;
    std::shared_ptr<const Zone> zone;  // nullptr if the zone is unchanged
    bool is_settled = false;           // true if the steering map no longer changes over time
    bool fails_open = false;           // true if some sites have no healthy address
  };
  static BuildResult build_zone(BuildInputs sources, std::int64_t now_ms);
  void save_map_if_changed(std::shared_ptr<const steering::SteeringMap> own);
  void schedule_rebuild();
  void on_zone_built(BuildResult made);
  void start_pending_geoip_job();

  EventLoop& loop_;
  const ZoneCallback on_zone_;
  BuildInputs sources_;
  // The map in the data folder, or nullptr; nullopt before the first zone.
  std::optional<std::shared_ptr<const steering::SteeringMap>> saved_map_;
  bool fails_open_ = false;
  bool has_begun_ = false;
  bool has_zone_ = false;
  bool is_own_steering_ = false;
  bool is_building_ = false;
  bool rebuild_pending_ = false;  // an input changed during the current build, so another build must follow
  RetriedWrites writes_{loop_, process_logger()};
  Timer step_;
  std::unique_ptr<BlockingThread> thread_;  // nullptr if zones are built on the event loop

  // New GeoIP data that waits to be indexed on the GeoIP thread. Newer data replaces it.
  std::shared_ptr<const geo::GeoLocator> new_locator_;
  // Published zone whose ECS scopes the GeoIP thread has yet to widen.
  std::shared_ptr<const Zone> narrow_zone_;
  bool is_geo_thread_busy_ = false;
  std::unique_ptr<BlockingThread> geo_thread_;
  Thread first_indexer_;  // writes `sources_.areas`, which nothing reads before build_first_zone()
};

}  // namespace meridian::name_server
