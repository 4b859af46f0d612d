#include "control-plane/dns/zone_updater.h"

#include <algorithm>
#include <utility>

#include "control-plane/dns/fleet_zone.h"
#include "control-plane/dns/saved_state.h"
#include "control-plane/steering/fleet/fleet_snapshot.h"
#include "control-plane/steering/next_map.h"
#include "control-plane/steering/region_events.h"
#include "control-plane/steering/usable_addresses.h"
#include "lib/base/logger.h"

namespace meridian::name_server {
namespace {

using control::steering::Region;
using control::steering::SteeringSnapshot;
using steering::SteeringMap;

// A map that is in the middle of a ramp or drain changes sooner than this, even after many relapses.
constexpr std::int64_t kMaxSavedMapTtls = 20;

std::vector<wire::AddressFault> collect_address_faults(
    const std::vector<wire::RegionHealthVerdict>& verdicts) {
  std::vector<wire::AddressFault> faults;
  for (const wire::RegionHealthVerdict& verdict : verdicts)
    faults.insert(faults.end(), verdict.faults.begin(), verdict.faults.end());
  return faults;
}

void widen_zone_ecs_scopes(const Zone& zone) {
  for (const GeoDnsAnswers& steered : zone.steered_addresses()) {
    steered.v4.clients->widen_ecs_scopes();
    steered.v6.clients->widen_ecs_scopes();
  }
}

}  // namespace

ZoneUpdater::ZoneUpdater(EventLoop& loop, ZoneCallback on_zone, BuildMode place)
    : loop_(loop),
      on_zone_(std::move(on_zone)),
      step_(loop, [this] { schedule_rebuild(); }),
      thread_(place == BuildMode::kThread ? std::make_unique<BlockingThread>("zone-build", loop) : nullptr),
      geo_thread_(place == BuildMode::kThread ? std::make_unique<BlockingThread>("geo-table", loop)
                                              : nullptr) {}

void ZoneUpdater::set_input_and_rebuild(std::shared_ptr<const config::FleetZoneConfig> zone_config) {
  sources_.zone_config = std::move(zone_config);
  sources_.has_changed = true;
  schedule_rebuild();
}

void ZoneUpdater::set_input_and_rebuild(std::shared_ptr<const geo::GeoLocator> locator) {
  new_locator_ = std::move(locator);
  if (has_begun_) start_pending_geoip_job();
}

void ZoneUpdater::set_input_and_rebuild(std::vector<wire::RegionHealthVerdict> verdicts) {
  // Force a rebuild if the set of failing addresses has changed. They are omitted from DNS answers, even if
  // the client-to-region map stays the same.
  sources_.has_changed =
      sources_.has_changed || collect_address_faults(verdicts) != collect_address_faults(sources_.verdicts);
  // A verdict also decides whether a region's QUIC probes count.
  if (!sources_.quic.empty() && verdicts != sources_.verdicts) sources_.has_changed = true;
  sources_.verdicts = std::move(verdicts);
  schedule_rebuild();
}

void ZoneUpdater::set_quic_probe_results(QuicProbeResults results) {
  sources_.quic = std::move(results);
  sources_.has_changed = true;
  schedule_rebuild();
}

void ZoneUpdater::set_drains(wire::Drains drains, bool differ_from_log) {
  sources_.drains = std::move(drains);
  sources_.do_drains_differ = differ_from_log;
  sources_.has_changed = true;
  schedule_rebuild();
}

void ZoneUpdater::set_own_steering(bool is_own) {
  is_own_steering_ = is_own;
  if (is_own && !std::exchange(sources_.is_leader_restored, true)) schedule_rebuild();
}

void ZoneUpdater::set_leader_steering_map(std::shared_ptr<const SteeringMap> leaders_map) {
  sources_.leaders_map = std::move(leaders_map);
  schedule_rebuild();
}

std::map<std::string, std::int64_t> ZoneUpdater::ramps() const {
  std::map<std::string, std::int64_t> starts;
  if (sources_.map == nullptr) return starts;
  SteeringSnapshot now;
  now.now_ms = loop_.wall_ms();
  now.ttl_ms = std::int64_t{sources_.zone_config->fleet.steering->ttl_s} * 1000;
  for (const SteeringMap::Region& region : sources_.map->regions()) {
    if (!region.is_excluded && control::steering::is_ramping_up(region, now))
      starts[region.name] = region.back_ms;
  }
  return starts;
}

void ZoneUpdater::prepare_first_zone() {
  first_indexer_ = Thread("geo-table", [this, locator = std::exchange(new_locator_, nullptr)] {
    sources_.areas = std::make_shared<const ClientAreaIndex>(*locator);
  });
}

void ZoneUpdater::build_first_zone() {
  first_indexer_.join();
  has_begun_ = true;
  if (new_locator_ != nullptr)
    sources_.areas = std::make_shared<const ClientAreaIndex>(*std::exchange(new_locator_, nullptr));
  if (sources_.zone_config == nullptr) return;
  BuildResult made = build_zone(sources_, loop_.wall_ms());
  widen_zone_ecs_scopes(*made.zone);
  sources_.has_changed = false;
  on_zone_built(std::move(made));
}

void ZoneUpdater::schedule_rebuild() {
  if (!has_begun_ || sources_.zone_config == nullptr) return;
  // The first zone waits until its `places` are indexed. Resolvers would cache answers for the wrong region.
  if (!has_zone_ && (new_locator_ || is_geo_thread_busy_)) return;
  if (is_building_) {
    rebuild_pending_ = true;
    return;
  }
  is_building_ = true;
  const auto work = [sources = sources_, now_ms = loop_.wall_ms()] { return build_zone(sources, now_ms); };
  const auto done = [this](BuildResult made) {
    is_building_ = false;
    on_zone_built(std::move(made));
    if (std::exchange(rebuild_pending_, false)) schedule_rebuild();
  };
  sources_.has_changed = false;
  sources_.is_leader_restored = is_own_steering_;
  if (thread_ == nullptr) return done(work());
  thread_->submit_job(work, done);
}

void ZoneUpdater::on_zone_built(BuildResult made) {
  sources_.map = std::move(made.sources.map);
  sources_.follower = std::move(made.sources.follower);
  if (!made.is_settled) step_.arm(kStepMs);
  if (std::exchange(fails_open_, made.fails_open) != made.fails_open) {
    process_logger().log(fails_open_ ? LogLevel::kWarning : LogLevel::kInfo,
                         fails_open_
                             ? "some sites have no healthy address; answering with those that fail least"
                             : "all sites have a healthy address again");
  }
  if (made.zone != nullptr) {
    has_zone_ = true;
    narrow_zone_ = made.zone;
    on_zone_(std::move(made.zone));
    start_pending_geoip_job();
  }
  // The next start can compute a settled map again, or has it from the leader.
  save_map_if_changed(made.is_settled ? nullptr : sources_.map);
}

void ZoneUpdater::save_map_if_changed(std::shared_ptr<const SteeringMap> own) {
  if (sources_.data_folder.empty() || saved_map_ == own) return;
  if (own != nullptr && saved_map_.value_or(nullptr) != nullptr && **saved_map_ == *own) return;
  saved_map_ = own;
  writes_.save("the name server's own map", [this, own = std::move(own), now_ms = loop_.wall_ms()] {
    return save_own_map(sources_.data_folder, own.get(), now_ms);
  });
}

// Starts a pending job on the GeoIP thread: indexing new GeoIP data, or running widen_ecs_scopes() on the
// current zone. Indexing goes first, because its result replaces the current zone anyway.
void ZoneUpdater::start_pending_geoip_job() {
  if (is_geo_thread_busy_ || (!new_locator_ && !narrow_zone_)) return;
  is_geo_thread_busy_ = true;
  std::shared_ptr<const Zone> zone = new_locator_ ? nullptr : std::exchange(narrow_zone_, nullptr);
  auto work = [locator = std::exchange(new_locator_, nullptr), zone = std::move(zone)] {
    if (zone) widen_zone_ecs_scopes(*zone);
    return locator ? std::make_shared<const ClientAreaIndex>(*locator) : nullptr;
  };
  const auto done = [this](std::shared_ptr<const ClientAreaIndex> areas) {
    is_geo_thread_busy_ = false;
    if (areas) {
      sources_.areas = std::move(areas);
      sources_.has_changed = true;
      schedule_rebuild();
    }
    start_pending_geoip_job();
  };
  if (geo_thread_ == nullptr) return done(work());
  geo_thread_->submit_job(std::move(work), done);
}

ZoneUpdater::BuildResult ZoneUpdater::build_zone(BuildInputs sources, std::int64_t now_ms) {
  SteeringSnapshot snapshot = control::steering::make_steering_snapshot(sources.zone_config->fleet);
  snapshot.now_ms = now_ms;
  if (sources.zone_config->fleet.health) {
    for (const wire::RegionHealthVerdict& verdict : sources.verdicts)
      control::steering::apply_health_verdict(verdict, snapshot);
  }
  control::steering::apply_drains(sources.drains, snapshot);
  const bool knows_more = sources.is_leader_restored || sources.do_drains_differ;
  SteeringMap before = sources.map ? *sources.map : SteeringMap();
  if (sources.map == nullptr && !sources.data_folder.empty()) {
    if (auto saved = read_own_map(sources.data_folder, now_ms - kMaxSavedMapTtls * snapshot.ttl_ms)) {
      before = std::move(saved->map);
      sources.follower.continue_from(before, saved->saved_ms, now_ms);
    }
  }
  sources.map = std::make_shared<const SteeringMap>(
      sources.leaders_map ? sources.follower.next_map(before, *sources.leaders_map, snapshot, knows_more)
                          : control::steering::compute_next_steering_map(before, snapshot));
  BuildResult made{std::move(sources), nullptr, false};
  const SteeringMap& map = *made.sources.map;
  made.fails_open = !control::steering::has_serving_addresses(snapshot);
  made.is_settled = made.sources.leaders_map != nullptr
                        ? made.sources.follower.is_settled()
                        : control::steering::has_map_converged(before, map, snapshot);
  if (!made.sources.has_changed && control::steering::have_same_routing(map, before)) return made;
  const config::FleetZoneConfig& zone_config = *made.sources.zone_config;
  made.zone = std::make_shared<const Zone>(
      build_zone_contents(zone_config, made.sources.map, snapshot, made.sources.areas, made.sources.quic));
  return made;
}

}  // namespace meridian::name_server
