#include "control-plane/cli/steering/map_commands.h"

#include <algorithm>
#include <map>

#include "control-plane/cli/configuration/fleet_file.h"
#include "control-plane/cli/output/figures.h"
#include "control-plane/cli/output/output.h"
#include "control-plane/cli/output/table.h"
#include "control-plane/cli/steering/fleet_map.h"
#include "control-plane/cli/steering/geo_check.h"
#include "control-plane/cli/steering/region_client_stats.h"
#include "control-plane/steering/fleet/fleet_snapshot.h"
#include "control-plane/steering/next_map.h"
#include "control-plane/steering/sites_without_region.h"
#include "control-plane/steering/steering_model.h"

namespace meridian::cli {
namespace {

using control::steering::Region;
using control::steering::RegionTrafficShare;
using control::steering::SteeringMap;
using control::steering::SteeringModel;
using control::steering::SteeringSnapshot;

Result<Region*> region_named(SteeringSnapshot& now, const std::string& name) {
  std::string names;
  for (Region& region : now.regions) {
    if (region.name == name) return &region;
    names.append(names.empty() ? "" : ", ").append(region.name);
  }
  return make_user_error("the document has no region '" + name + "'; it has " + names);
}

// A refusal concerns one drain, but the user has asked for the result of all outages together.
Failure explain_refused_drain(Error refusal, const CliOptions& options, SteeringSnapshot all) {
  for (Region& region : all.regions) {
    region.draining = region.draining || std::ranges::contains(options.drained, region.name) ||
                      std::ranges::contains(options.dead, region.name);
  }
  const std::vector<std::string> sites = find_sites_without_region(all);
  const std::string text = control::steering::describe_sites_without_region(sites);
  if (!sites.empty() && !refusal.context.ends_with(text))
    refusal.context += ". With all given regions out, " + text;
  return Failure(std::move(refusal));
}

// Returns the steering map that would result if the --drain regions were drained and the --dead regions were
// down.
Result<SteeringMap> simulate_outages(const CliOptions& options, SteeringMap map, SteeringSnapshot& now) {
  for (const std::string& name : options.drained) {
    const auto region = region_named(now, name);
    if (!region) return Failure(region.error());
    if (const auto carried = check_drain_capacity(map, now, name); !carried)
      return explain_refused_drain(carried.error(), options, now);
    (*region)->draining = true;
    map = compute_converged_map(map, now);
  }
  for (const std::string& name : options.dead) {
    const auto region = region_named(now, name);
    if (!region) return Failure(region.error());
    (*region)->health = control::steering::RegionHealthState::kDead;
    map = compute_next_steering_map(map, now);
  }
  return map;
}

std::string state_text(const Region& region) {
  const std::string state(name_of(region.health));
  return region.draining ? state + ", draining" : state;
}

// Formats the per-region table. `with_states` adds a column for the regions' health.
std::string regions_text(const SteeringMap& map, const SteeringModel& world,
                         std::optional<SteeringMap::ClassId> only, bool with_states) {
  const std::vector<RegionClientStats> all = client_stats_by_region(map, world, only);
  double sum = 0;
  for (const RegionClientStats& each : all) sum += each.clients;
  std::vector<std::vector<std::string>> rows = {{"REGION", "CLIENTS", "DISTANCE", "LOAD", "SERVES"}};
  if (with_states) rows.front().insert(rows.front().begin() + 1, "STATE");
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Region& region = *world.regions()[i];
    const bool serves = all[i].clients > 0;
    rows.push_back(
        {region.name, format_percent(serves ? all[i].clients / sum : 0),
         serves && region_coordinates(region) ? format_kilometres(all[i].kilometres / all[i].clients) : "-",
         format_load_and_capacity(all[i].load, region.capacity), format_top_countries(all[i].countries)});
    if (with_states) rows.back().insert(rows.back().begin() + 1, state_text(region));
  }
  return format_table(rows);
}

// Formats the regions that serve a geographic area, each with its traffic share and distance, such as
// "eu-west 60 % (610 km), us-east 40 % (5200 km)".
std::string shares_text(const SteeringMap& map, const SteeringModel& world, SteeringMap::ClassId of,
                        geo::AreaId area) {
  std::map<std::uint16_t, unsigned> parts;
  for (const RegionTrafficShare& share : map.region_shares(of, area)) parts[share.region] += share.parts;
  std::string text;
  for (const auto& [id, part] : parts) {
    const Region& region = *world.regions()[id];
    const auto place = region_coordinates(region);
    text.append(text.empty() ? "" : ", ").append(region.name);
    if (part < SteeringMap::kParts) text.append(" " + std::to_string(part) + " %");
    if (place)
      text.append(" (" + format_kilometres(geo::distance_km(*place, geo::all_areas()[area].centre)) + ")");
  }
  return text;
}

std::string areas_text(const SteeringMap& map, const SteeringModel& world, SteeringMap::ClassId of) {
  std::vector<std::vector<std::string>> rows = {{"AREA", "PEOPLE", "SERVED BY"}};
  for (std::size_t i = 0; i < world.area_count(); ++i) {
    const geo::GeoArea& area = geo::all_areas()[i];
    rows.push_back({std::string(area.name), format_population(area.users_thousands),
                    shares_text(map, world, of, static_cast<geo::AreaId>(i))});
  }
  return format_table(rows);
}

std::string as_json(const SteeringMap& map, const SteeringSnapshot& now, const SteeringModel& world,
                    std::optional<SteeringMap::ClassId> only) {
  const std::vector<RegionClientStats> all = client_stats_by_region(map, world, only);
  std::string text;
  wire::JsonWriter to(text);
  to.begin_object().key("regions").begin_array();
  for (std::size_t i = 0; i < all.size(); ++i) {
    const Region& region = *world.regions()[i];
    to.begin_object().key("name").string(region.name);
    to.key("load").number(round_to_uint(all[i].load)).key("capacity").number(round_to_uint(region.capacity));
    to.key("clients").number(round_to_uint(all[i].clients));
    to.key("kilometres").number(round_to_uint(all[i].clients > 0 ? all[i].kilometres / all[i].clients : 0));
    to.end_object();
  }
  write_sites_without_region(now, to.end_array());
  to.key("map").raw_json(serialize_steering_map(map)).end_object();
  return text + "\n";
}

}  // namespace

Result<void> show_steering_map(const CliOptions& options) {
  Result<FleetSteeringMap> shown = load_steering_map(options, options.file);
  if (!shown) return Failure(shown.error());
  SteeringSnapshot& now = shown->snapshot;
  const Result<SteeringMap> map = simulate_outages(options, shown->map, now);
  if (!map) return Failure(map.error());
  std::optional<SteeringMap::ClassId> only;
  if (!options.site.empty()) {
    const auto site = find_site_by_name(shown->fleet, options.site);
    if (!site) return Failure(site.error());
    only = map->find_site_class(control::steering::site_region_constraint(**site));
  }
  if (auto checked = check_geo_data(shown->fleet, options.databases); !checked) return checked;
  const SteeringModel world(now);
  print(options.json    ? as_json(*map, now, world, only)
        : options.areas ? areas_text(*map, world, only.value_or(0))
                        : regions_text(*map, world, only, shown->seq.has_value()));
  if (!options.json) print(format_sites_without_region(now));
  return {};
}

}  // namespace meridian::cli
