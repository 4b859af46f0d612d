#include "control-plane/cli/fleet_map.h"

#include <algorithm>
#include <utility>

#include "control-plane/cli/fleet_file.h"
#include "control-plane/cli/output.h"
#include "control-plane/steering/fleet/fleet_snapshot.h"
#include "control-plane/steering/next.h"
#include "control-plane/steering/region_events.h"
#include "lib/base/clock.h"

namespace meridian::cli {
namespace {

Failure not_a_map(const std::string& why) { return wrong("the server's answer is not a map: " + why); }

// What the control plane says of the regions.
Result<void> take_regions(const wire::Json& answer, control::steering::Snapshot& to) {
  const wire::Json* const regions = answer.find("regions");
  if (regions == nullptr) return not_a_map("`regions` is missing");
  std::vector<std::string> draining;
  for (const wire::Json& region : regions->items()) {
    const Result<wire::Verdict> verdict = wire::parse_verdict(region);
    if (!verdict) return not_a_map(verdict.error().context);
    add_verdict(*verdict, to);
    if (text_of(region, "draining") == "true") draining.push_back(verdict->region);
  }
  set_draining(draining, to);
  return {};
}

}  // namespace

Result<FleetMap> map_of_file(const std::string& file) {
  Result<config::FleetConfig> fleet = read_fleet(file);
  if (!fleet) return Failure(fleet.error());
  if (fleet->regions.empty()) return wrong(file + " has no `regions`, so that any edge serves every client");
  FleetMap made{file, *std::move(fleet), {}, {}};
  made.now = control::steering::snapshot_of(made.fleet);
  made.now.now_ms = system_clock().wall_ms();
  made.map = control::steering::next(steering::Map(), made.now);
  return made;
}

Result<FleetMap> live_map(Session& session) {
  const auto answer = session.ask("GET", "/v1/map");
  if (!answer) return Failure(answer.error());
  const std::string version = text_of(*answer, "version");
  const auto document = session.ask("GET", "/v1/config/versions/" + version);
  if (!document) return Failure(document.error());
  const std::string source = "version " + version + " of the configuration";
  Result<config::FleetConfig> fleet = load_fleet(text_of(*document, "document"), source);
  if (!fleet) return Failure(fleet.error());
  FleetMap made{source, *std::move(fleet), {}, {}};
  made.now = control::steering::snapshot_of(made.fleet);
  made.now.now_ms = system_clock().wall_ms();
  if (auto taken = take_regions(*answer, made.now); !taken) return Failure(taken.error());
  if (const wire::Json* const load = answer->find("load")) {
    Result<control::steering::ClientLoad> read = control::steering::ClientLoad::parse(load->to_text());
    if (!read) return not_a_map(read.error().context);
    made.load = *std::move(read);
    made.load.apply(made.now);
  }
  const wire::Json* const map = answer->find("map");
  const Result<steering::Map> read = steering::parse_map(map == nullptr ? "" : map->to_text());
  if (!read) return not_a_map(read.error().context);
  // The document may be a newer one than that of the map.
  made.map = without_dead(*read, made.now);
  const wire::Json* const seq = answer->find("seq");
  const wire::Json* const since = answer->find("since_ms");
  made.seq = seq == nullptr ? 0 : seq->number().value_or(0);
  made.since_ms = since == nullptr ? 0 : static_cast<std::int64_t>(since->number(INT64_MAX).value_or(0));
  return made;
}

FleetMap with_document(FleetMap map, config::FleetConfig document) {
  map.fleet = std::move(document);
  map.now = control::steering::with_events_of(map.now, control::steering::snapshot_of(map.fleet));
  map.load.apply(map.now);
  return map;
}

Result<std::unique_ptr<Session>> open_session(const Options& options) {
  const auto kept = read_login(options.login_file.empty() ? login_file() : options.login_file);
  if (!kept) return Failure(kept.error());
  return Session::open(*kept);
}

Result<FleetMap> map_of(const Options& options, const std::string& file) {
  if (!file.empty()) return map_of_file(file);
  const auto session = open_session(options);
  if (!session) return Failure(session.error());
  return live_map(**session);
}

}  // namespace meridian::cli
