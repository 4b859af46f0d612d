#include <algorithm>
#include <map>
#include <set>

#include "config/schema/values.h"
#include "control-plane/cli/configuration/fleet_file.h"
#include "control-plane/cli/output/figures.h"
#include "control-plane/cli/output/output.h"
#include "control-plane/cli/output/table.h"
#include "control-plane/cli/steering/access_log_client_counts.h"
#include "control-plane/cli/steering/fleet_map.h"
#include "control-plane/cli/steering/map_commands.h"
#include "control-plane/steering/fleet/fleet_snapshot.h"
#include "control-plane/steering/next_map.h"
#include "control-plane/steering/reasons.h"

// Implements `meridian map diff`: shows which clients a different configuration would move.
namespace meridian::cli {
namespace {

using control::steering::RegionConstraint;
using control::steering::SteeringMap;
using control::steering::SteeringSnapshot;

// One side of the comparison: a fleet configuration and its steering map.
struct MapDiffSide : FleetSteeringMap {
  geo::GeoLocator locator;
  std::map<std::string, RegionConstraint> region_constraints = {};  // region constraints by site name

  SteeringMap::ClassId site_class(const std::string& site) const {
    const auto found = region_constraints.find(site);
    return found == region_constraints.end() ? SteeringMap::ClassId{0}
                                             : map.find_site_class(found->second).value_or(0);
  }
};

Result<MapDiffSide> make_diff_side(const CliOptions& options, FleetSteeringMap map) {
  Result<geo::GeoLocator> locator = build_geo_locator(map.fleet, options.databases);
  if (!locator) return Failure(locator.error());
  MapDiffSide side{std::move(map), *std::move(locator)};
  for (const config::SiteConfig& site : side.fleet.sites)
    side.region_constraints[site.name] = control::steering::site_region_constraint(site);
  return side;
}

// Redistributes the fleet's total load over geographic areas in proportion to the requests in the access log.
// This replaces the estimate based on population.
void apply_logged_demand(const AccessLogClientCounts& log, MapDiffSide& side) {
  double load = 0, requests = 0;
  for (control::steering::SiteClass& each : side.snapshot.classes) {
    for (double& demand : each.demand) load += demand, demand = 0;
  }
  for (const auto& [key, count] : log.requests_by_client()) requests += static_cast<double>(count);
  for (const auto& [key, count] : log.requests_by_client()) {
    const auto& [client, site] = key;
    const auto known = side.region_constraints.find(site);
    const RegionConstraint constraint =
        known == side.region_constraints.end() ? RegionConstraint() : known->second;
    auto of = std::find_if(side.snapshot.classes.begin(), side.snapshot.classes.end(),
                           [&](const auto& each) { return each.region_constraint == constraint; });
    if (of == side.snapshot.classes.end())
      of = side.snapshot.classes.insert(of, {constraint, std::vector<double>(geo::all_areas().size())});
    const geo::GeoLocation place = side.locator.find(*SocketAddress::from_ip(client, 0)).place;
    of->demand[geo::nearest_area(place.country, place.coordinates)] +=
        load * static_cast<double>(count) / requests;
  }
}

std::string region_for(const MapDiffSide& side, const SocketAddress& client, const std::string& site) {
  const geo::GeoLocation place = side.locator.find(client).place;
  const SteeringMap::ClassId of = side.site_class(site);
  if (const auto* by_hand = find_pinned_region(side.snapshot, side.map.site_classes()[of], place.region))
    return by_hand->name;
  const geo::AreaId area = geo::nearest_area(place.country, place.coordinates);
  return side.map.regions()[side.map.region_for_client(of, area, steering::network_hash(client))].name;
}

// The clients that would move from one region to another.
struct Moved {
  // If an access log was given, the number of its clients that move. Otherwise, the fraction of the world
  // population that moves, from 0 to 1.
  double clients = 0;
  double requests = 0;  // number of requests in the access log
  std::set<std::string> countries = {};
};
using Moves = std::map<std::pair<std::string, std::string>, Moved>;

double all_people() {
  double people = 0;
  for (const geo::GeoArea& area : geo::all_areas()) people += area.users_thousands;
  return people;
}

Moves moves_of_people(const MapDiffSide& before, const MapDiffSide& after) {
  // Count the sites per pair of old and new site class (sites with the same region constraint). Each pair
  // then needs to be evaluated only once.
  std::map<std::pair<SteeringMap::ClassId, SteeringMap::ClassId>, double> sites;
  double all_sites = 0;
  for (const config::SiteConfig& site : after.fleet.sites) {
    if (!before.region_constraints.contains(site.name)) continue;
    sites[{before.site_class(site.name), after.site_class(site.name)}] += 1;
    all_sites += 1;
  }
  Moves all;
  for (const auto& [classes, count] : sites) {
    for (const auto& move :
         control::steering::list_client_moves(before.map, classes.first, after.map, classes.second)) {
      const geo::GeoArea& area = geo::all_areas()[move.area];
      Moved& moved = all[{move.from, move.to}];
      moved.clients +=
          count / all_sites * area.users_thousands / all_people() * move.parts / SteeringMap::kParts;
      moved.countries.insert(area.country.is_unknown() ? std::string(config::kUnknown)
                                                       : area.country.iso_code());
    }
  }
  return all;
}

Moves moves_of_clients(const MapDiffSide& before, const MapDiffSide& after,
                       const AccessLogClientCounts& log) {
  Moves all;
  for (const auto& [key, requests] : log.requests_by_client()) {
    const SocketAddress client = *SocketAddress::from_ip(key.first, 0);
    const std::string from = region_for(before, client, key.second),
                      to = region_for(after, client, key.second);
    if (from == to) continue;
    Moved& moved = all[{from, to}];
    moved.clients += 1;
    moved.requests += static_cast<double>(requests);
  }
  return all;
}

Moved sum_of(const Moves& moves) {
  Moved sum;
  for (const auto& [from_to, moved] : moves) sum.clients += moved.clients, sum.requests += moved.requests;
  return sum;
}

std::string text_of_people(const Moves& moves) {
  const double moved = sum_of(moves).clients;
  std::string text = format_percent(moved) + " of all clients would move, " +
                     format_population(moved * all_people()) + " people";
  std::vector<std::vector<std::string>> rows = {{"FROM", "TO", "CLIENTS", "PEOPLE", "IN"}};
  for (const auto& [from_to, each] : moves) {
    rows.push_back({from_to.first, from_to.second, format_percent(each.clients),
                    format_population(each.clients * all_people()),
                    format_abbreviated_list({each.countries.begin(), each.countries.end()})});
  }
  return text + "\n\n" + format_table(rows);
}

std::string text_of_clients(const Moves& moves, const AccessLogClientCounts& log) {
  double requests = 0;
  for (const auto& [key, count] : log.requests_by_client()) requests += static_cast<double>(count);
  const auto clients = static_cast<double>(log.requests_by_client().size());
  const Moved sum = sum_of(moves);
  std::string text = std::to_string(round_to_uint(sum.clients)) + " of " +
                     std::to_string(round_to_uint(clients)) + " clients in the log would move (" +
                     format_percent(sum.clients / clients) + "), with " +
                     format_percent(sum.requests / requests) + " of the requests";
  if (log.skipped_lines() > 0) text += "; " + std::to_string(log.skipped_lines()) + " lines name no client";
  std::vector<std::vector<std::string>> rows = {{"FROM", "TO", "CLIENTS", "REQUESTS"}};
  for (const auto& [from_to, each] : moves) {
    rows.push_back({from_to.first, from_to.second, std::to_string(round_to_uint(each.clients)),
                    std::to_string(round_to_uint(each.requests))});
  }
  return text + "\n\n" + format_table(rows);
}

std::string as_json(const Moves& moves, bool is_counted, const SteeringSnapshot& after) {
  constexpr double kMillion = 1'000'000;
  std::string text;
  wire::JsonWriter to(text);
  to.begin_object().key("moves").begin_array();
  for (const auto& [from_to, each] : moves) {
    to.begin_object().key("from").string(from_to.first).key("to").string(from_to.second);
    if (is_counted) {
      to.key("clients")
          .number(round_to_uint(each.clients))
          .key("requests")
          .number(round_to_uint(each.requests));
    } else {
      to.key("clients_ppm").number(round_to_uint(each.clients * kMillion));
    }
    to.end_object();
  }
  write_sites_without_region(after, to.end_array());
  to.end_object();
  return text + "\n";
}

Result<void> set_weights(const std::vector<std::string>& weights, config::FleetConfig& fleet) {
  for (const std::string& text : weights) {
    const std::size_t equals = std::min(text.find('='), text.size());
    const auto region = std::find_if(fleet.regions.begin(), fleet.regions.end(),
                                     [&](const auto& each) { return each.name == text.substr(0, equals); });
    const auto weight =
        config::parse(config::Count{}, std::string_view(text).substr(std::min(equals + 1, text.size())));
    if (region == fleet.regions.end() || !weight || *weight > SteeringMap::kParts)
      return make_user_error("--weights " + text +
                             ": must be a region of the document and 0 to 100, as in eu-west=50");
    region->weight = *weight;
  }
  return {};
}

// Returns the fleet with the new configuration or weights, keeping its health and load.
Result<FleetSteeringMap> new_fleet(const CliOptions& options, const FleetSteeringMap& old) {
  FleetSteeringMap made = old;
  if (!options.to.empty()) {
    Result<config::FleetConfig> fleet = read_fleet_config(options.to);
    if (!fleet) return Failure(fleet.error());
    made.source = options.to;
    made.fleet = *std::move(fleet);
  }
  if (made.fleet.regions.empty())
    return make_user_error(made.source + " has no `regions`, so that there is no map");
  if (auto set = set_weights(options.weights, made.fleet); !set) return Failure(set.error());
  config::FleetConfig document = made.fleet;
  return replace_fleet_config(std::move(made), std::move(document));
}

}  // namespace

Result<void> diff_steering_maps(const CliOptions& options) {
  if (options.to.empty() && options.weights.empty())
    return make_user_error("there is nothing to compare with: name a second document, or give --weights");
  Result<FleetSteeringMap> old = load_steering_map(options, options.from);
  if (!old) return Failure(old.error());
  Result<FleetSteeringMap> fleet = new_fleet(options, *old);
  if (!fleet) return Failure(fleet.error());
  Result<MapDiffSide> before = make_diff_side(options, *std::move(old));
  if (!before) return Failure(before.error());
  Result<MapDiffSide> after = make_diff_side(options, *std::move(fleet));
  if (!after) return Failure(after.error());

  std::optional<AccessLogClientCounts> log;
  if (!options.access_log.empty()) {
    if (options.databases.empty() && before->fleet.places.empty() && after->fleet.places.empty())
      return make_user_error("--log needs --geo FILE: a database file that says where the clients are");
    Result<AccessLogClientCounts> read = AccessLogClientCounts::read(options.access_log);
    if (!read) return Failure(read.error());
    log = *std::move(read);
    apply_logged_demand(*log, *before);
    apply_logged_demand(*log, *after);
    // If the old steering map was computed from a file, recompute it for the load in the access log. Keep a
    // map fetched from the control plane unchanged, because it is the one actually in use.
    if (!before->seq) before->map = compute_next_steering_map(SteeringMap(), before->snapshot);
  }
  after->map =
      compute_converged_map(compute_next_steering_map(before->map, after->snapshot), after->snapshot);

  const Moves moves = log ? moves_of_clients(*before, *after, *log) : moves_of_people(*before, *after);
  if (options.json) {
    print(as_json(moves, log.has_value(), after->snapshot));
  } else if (moves.empty()) {
    print("nobody would move\n");
  } else {
    print(log ? text_of_clients(moves, *log) : text_of_people(moves));
  }
  if (!options.json) print(format_sites_without_region(after->snapshot));
  return {};
}

}  // namespace meridian::cli
