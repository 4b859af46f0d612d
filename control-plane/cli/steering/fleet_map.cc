#include "control-plane/cli/steering/fleet_map.h"

#include <algorithm>
#include <utility>

#include "control-plane/cli/client/local_edge.h"
#include "control-plane/cli/cluster/recovery_commands.h"
#include "control-plane/cli/configuration/fleet_file.h"
#include "control-plane/cli/output/output.h"
#include "control-plane/steering/fleet/fleet_snapshot.h"
#include "control-plane/steering/next_map.h"
#include "control-plane/steering/region_events.h"
#include "control-plane/steering/sites_without_region.h"
#include "lib/base/clock.h"

namespace meridian::cli {
namespace {

Failure not_a_map(const std::string& why) {
  return make_user_error("the server's answer is not a map: " + why);
}

// Copies region health and drains from the control plane's response into the snapshot.
Result<void> apply_region_states(const wire::Json& answer, control::steering::SteeringSnapshot& to) {
  const wire::Json* const regions = answer.find("regions");
  if (regions == nullptr) return not_a_map("`regions` is missing");
  wire::Drains drains;
  for (const wire::Json& region : regions->items()) {
    const Result<wire::RegionHealthVerdict> verdict = wire::parse_verdict(region);
    if (!verdict) return not_a_map(verdict.error().context);
    apply_health_verdict(*verdict, to);
    if (json_member_text(region, "draining") == "true") drains.try_emplace(verdict->region);
  }
  apply_drains(drains, to);
  return {};
}

}  // namespace

Result<FleetSteeringMap> steering_map_from_file(const std::string& file) {
  Result<config::FleetConfig> fleet = read_fleet_config(file);
  if (!fleet) return Failure(fleet.error());
  if (fleet->regions.empty())
    return make_user_error(file + " has no `regions`, so that any edge serves every client");
  FleetSteeringMap made{file, *std::move(fleet), {}, {}};
  made.snapshot = control::steering::make_steering_snapshot(made.fleet);
  made.snapshot.now_ms = system_clock().wall_ms();
  made.map = control::steering::compute_next_steering_map(steering::SteeringMap(), made.snapshot);
  return made;
}

Result<FleetSteeringMap> fetch_steering_map(ApiSession& session) {
  const auto answer = session.request_json("GET", "/v1/map");
  if (!answer) return Failure(answer.error());
  const std::string version = json_member_text(*answer, "version");
  const auto document = session.request_json("GET", "/v1/config/versions/" + version);
  if (!document) return Failure(document.error());
  const std::string source = "version " + version + " of the configuration";
  Result<config::FleetConfig> fleet = parse_fleet_config(json_member_text(*document, "document"), source);
  if (!fleet) return Failure(fleet.error());
  FleetSteeringMap made{source, *std::move(fleet), {}, {}};
  made.snapshot = control::steering::make_steering_snapshot(made.fleet);
  made.snapshot.now_ms = system_clock().wall_ms();
  if (auto taken = apply_region_states(*answer, made.snapshot); !taken) return Failure(taken.error());
  if (const wire::Json* const load = answer->find("load")) {
    Result<control::steering::ClientLoad> read = control::steering::ClientLoad::parse(load->to_text());
    if (!read) return not_a_map(read.error().context);
    made.load = *std::move(read);
    made.load.apply_to_snapshot(made.snapshot);
  }
  const wire::Json* const map = answer->find("map");
  const Result<steering::SteeringMap> read =
      steering::parse_steering_map(map == nullptr ? "" : map->to_text());
  if (!read) return not_a_map(read.error().context);
  // Adapt the fetched steering map to the configured regions, and exclude the dead ones. The configuration
  // may be newer than the map.
  made.map = remove_dead_regions(*read, made.snapshot);
  const wire::Json* const seq = answer->find("seq");
  const wire::Json* const since = answer->find("since_ms");
  made.seq = seq == nullptr ? 0 : seq->number().value_or(0);
  made.since_ms = since == nullptr ? 0 : static_cast<std::int64_t>(since->number(INT64_MAX).value_or(0));
  return made;
}

FleetSteeringMap replace_fleet_config(FleetSteeringMap map, config::FleetConfig document) {
  map.fleet = std::move(document);
  map.snapshot = control::steering::with_region_health_and_drains(
      map.snapshot, control::steering::make_steering_snapshot(map.fleet));
  map.load.apply_to_snapshot(map.snapshot);
  return map;
}

Result<std::unique_ptr<ApiSession>> open_api_session(const CliOptions& options) {
  if (asks_local_edge(options)) return open_local_session(options);
  warn_of_unpurged_local_edge(options);
  const auto kept = read_login(options.login_file.empty() ? default_login_path() : options.login_file);
  if (!kept) return Failure(kept.error());
  auto session = ApiSession::open(*kept);
  // The shell's completion must not hang.
  if (session && options.command != CliOptions::Command::kNames) (*session)->wait_for_restarting_nodes();
  return session;
}

Result<FleetSteeringMap> load_steering_map(const CliOptions& options, const std::string& file) {
  if (!file.empty()) return steering_map_from_file(file);
  const auto session = open_api_session(options);
  if (!session) return Failure(session.error());
  Result<FleetSteeringMap> map = fetch_steering_map(**session);
  if (map) warn_of_restored_log(**session);
  return map;
}

std::string format_sites_without_region(const control::steering::SteeringSnapshot& snapshot) {
  const std::vector<std::string> sites = find_sites_without_region(snapshot);
  if (sites.empty()) return "";
  return "\n" + control::steering::describe_sites_without_region(sites) +
         ".\nSuch a site keeps its clients in a region that is dead, draining or without weight.\n";
}

void write_sites_without_region(const control::steering::SteeringSnapshot& snapshot, wire::JsonWriter& to) {
  to.key("sites_without_region").begin_array();
  for (const std::string& site : find_sites_without_region(snapshot)) to.string(site);
  to.end_array();
}

}  // namespace meridian::cli
