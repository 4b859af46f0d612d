#include "lib/wire/region_drain.h"

#include <algorithm>
#include <ranges>

#include "lib/wire/json_object_reader.h"
#include "lib/wire/names.h"

namespace meridian::wire {
namespace {

void write_drains(const Drains& drains, JsonWriter& to) {
  to.begin_object();
  for (const auto& [region, drain] : drains)
    to.key(region).string(std::string(drain.at_once ? "n" : "").append(drain.is_withheld ? "w" : ""));
  to.end_object();
}

Drains parse_drains(const Json* json) {
  Drains drains;
  if (json == nullptr) return drains;
  for (const auto& [region, flags] : std::views::zip(json->member_names(), json->items())) {
    if (is_edge_name(region)) drains[region] = {flags.text().contains('n'), flags.text().contains('w')};
  }
  return drains;
}

}  // namespace

void write_members(const RegionDrain& drain, JsonWriter& to) {
  to.key("region").string(drain.region).key("draining").boolean(drain.draining);
  if (drain.until_ms) to.key("until_ms").integer(*drain.until_ms);
  if (drain.is_withheld) to.key("withheld").boolean(true);
  if (drain.at_once) to.key("at_once").boolean(true);
}

std::string serialize(const RegionDrain& drain) { return to_json_object(drain); }

Result<RegionDrain> parse_region_drain(const Json& json) {
  JsonObjectReader fields(json, "");
  fields.allow_unknown();
  RegionDrain drain;
  drain.region = read_edge_or_region_name(fields, "region");
  drain.draining = fields.read_bool("draining");
  if (fields.has_member("until_ms")) drain.until_ms = fields.read_time_ms("until_ms");
  drain.at_once = fields.read_bool_or("at_once", false);
  drain.is_withheld = fields.read_bool_or("withheld", false);
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return drain;
}

void write(const DrainState& state, JsonWriter& to) {
  to.begin_object().key("era").number(state.logged.era).key("seq").number(state.logged.seq);
  if (!state.logged.regions.empty()) write_drains(state.logged.regions, to.key("logged"));
  if (!state.local.empty()) write_drains(state.local, to.key("local"));
  to.end_object();
}

DrainState parse_drain_state(const Json& json) {
  const auto number = [&json](std::string_view name) {
    const Json* const value = json.find(name);
    return value == nullptr ? 0 : value->number().value_or(0);
  };
  return {{number("era"), number("seq"), parse_drains(json.find("logged"))},
          parse_drains(json.find("local"))};
}

void merge_drains(const Drains& more, Drains& to) {
  for (const auto& [region, drain] : more) {
    Drain& merged = to.try_emplace(region, drain).first->second;
    merged = {merged.at_once || drain.at_once, merged.is_withheld && drain.is_withheld};
  }
}

Drains find_common_drains(std::span<const DrainState> servers) {
  Drains common;
  for (const DrainState& server : servers) merge_drains(server.local, common);
  std::erase_if(common, [servers](const auto& drain) {
    const auto has_it = [&drain](const DrainState& each) { return each.local.contains(drain.first); };
    return 2 * std::ranges::count_if(servers, has_it) < std::ssize(servers);
  });
  return common;
}

}  // namespace meridian::wire
