#include "control-plane/drill/environment/fleet_calls.h"

#include <algorithm>
#include <charconv>
#include <set>

#include "lib/wire/percent.h"

namespace meridian::drill {
namespace {

double decimal(const wire::Json* json, std::string_view name) {
  const std::string text = json_field_text(json, name);
  double value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

std::uint64_t parse_drain_seq(const wire::Json& region) {
  const std::string seq = json_field_text(region.find("drain"), "seq");
  std::uint64_t number = 0;
  std::from_chars(seq.data(), seq.data() + seq.size(), number);
  return number;
}

std::string region_api_path(const std::string& region) {
  return "/v1/regions/" + wire::percent_encode(region);
}

Failure no_list(std::string_view name) {
  return fail(ErrorCode::kUnavailable, ErrorSource::kOperator,
              "the server's answer has no member '" + std::string(name) + "'");
}

// Adds an edge's reported rates to its region's totals.
void add_report(const wire::Json& edge, std::vector<DrillRegionStatus>& to) {
  const std::string name = json_field_text(&edge, "region");
  const auto region =
      std::find_if(to.begin(), to.end(), [&](const DrillRegionStatus& each) { return each.name == name; });
  const wire::Json* const report = edge.find("report");
  // Skip unreachable edges, whose last report is stale.
  if (region == to.end() || report == nullptr || json_field_text(&edge, "state") == "unreachable") return;
  const double requests_per_s = decimal(report, "requests_per_s");
  region->requests_per_s += requests_per_s;
  region->errors_per_s += decimal(report, "errors_per_s");
  region->hits_per_s += requests_per_s * decimal(report, "hit_ratio");
}

}  // namespace

std::string json_field_text(const wire::Json* json, std::string_view name) {
  const wire::Json* const value = json == nullptr ? nullptr : json->find(name);
  return value == nullptr ? "" : value->text();
}

std::span<const wire::Json> json_array_items(const wire::Json* json, std::string_view name) {
  const wire::Json* const value = json == nullptr ? nullptr : json->find(name);
  if (value == nullptr) return {};
  return value->items();
}

Result<wire::RegionHealthVerdict> fetch_region_health_verdict(const ApiRequestFn& call_api,
                                                              const std::string& region) {
  const Result<wire::Json> answer = call_api("GET", region_api_path(region), "");
  if (!answer) return Failure(answer.error());
  // "unknown" means that no observer probes the region.
  if (json_field_text(&*answer, "state") == "unknown") return wire::RegionHealthVerdict();
  return wire::parse_verdict(*answer);
}

Result<std::vector<std::string>> fetch_problem_kinds(const ApiRequestFn& call_api) {
  const Result<wire::Json> answer = call_api("GET", "/v1/problems", "");
  if (!answer) return Failure(answer.error());
  std::set<std::string> kinds;
  for (const wire::Json& problem : json_array_items(&*answer, "problems"))
    kinds.insert(json_field_text(&problem, "kind"));
  return std::vector(kinds.begin(), kinds.end());
}

Result<std::vector<std::string>> fetch_unsettled_regions(const ApiRequestFn& call_api) {
  const Result<wire::Json> answer = call_api("GET", "/v1/regions", "");
  if (!answer) return Failure(answer.error());
  std::vector<std::string> phrases;
  for (const wire::Json& region : json_array_items(&*answer, "regions")) {
    const std::string name = json_field_text(&region, "region"), state = json_field_text(&region, "state");
    if (state == "ill" || state == "dead")
      phrases.push_back((name + " was ").append(state));
    else if (!json_array_items(&region, "faults").empty())
      phrases.push_back(name + " had a failing address");
    else if (region.find("drain") != nullptr)
      phrases.push_back(name + " was drained");
    else if (region.find("ramp") != nullptr)
      phrases.push_back("the clients of " + name + " were still returning");
  }
  return phrases;
}

Result<std::vector<wire::Json>> fetch_edges(const ApiRequestFn& call_api) {
  std::vector<wire::Json> edges;
  std::string target = "/v1/edges";
  while (true) {
    const Result<wire::Json> page = call_api("GET", target, "");
    if (!page) return Failure(page.error());
    const wire::Json* const found = page->find("edges");
    if (found == nullptr) return no_list("edges");
    edges.insert(edges.end(), found->items().begin(), found->items().end());
    const wire::Json* const more = page->find("more");
    const std::string next = json_field_text(&*page, "next");
    if (more == nullptr || !more->as_bool() || next.empty()) return edges;
    target = "/v1/edges?after=" + wire::percent_encode(next);
  }
}

Result<std::vector<DrillRegionStatus>> fetch_region_statuses(const ApiRequestFn& call_api) {
  const Result<wire::Json> answer = call_api("GET", "/v1/regions", "");
  if (!answer) return Failure(answer.error());
  const wire::Json* const regions = answer->find("regions");
  if (regions == nullptr) return no_list("regions");
  std::vector<DrillRegionStatus> statuses;
  for (const wire::Json& region : regions->items()) {
    DrillRegionStatus& each = statuses.emplace_back();
    each.name = json_field_text(&region, "region");
    each.state = json_field_text(&region, "state");
    const wire::Json* const from = region.find("unreachable_from");
    if (from != nullptr && !from->items().empty()) each.unreachable_from = from->items().front().text();
    each.drain_seq = parse_drain_seq(region);
    each.drained_by = json_field_text(region.find("drain"), "by");
  }
  const Result<std::vector<wire::Json>> edges = fetch_edges(call_api);
  if (!edges) return Failure(edges.error());
  for (const wire::Json& edge : *edges) add_report(edge, statuses);
  return statuses;
}

std::string why_drain_is_unsafe(const std::vector<DrillRegionStatus>& statuses, std::string_view region) {
  for (const DrillRegionStatus& each : statuses) {
    if (each.state == "ill" || each.state == "dead") return each.name + " is " + each.state;
    if (!each.unreachable_from.empty()) return each.name + " cannot be reached from " + each.unreachable_from;
    if (each.drain_seq != 0 && each.name != region)
      return each.name + " is also being drained by " + each.drained_by;
  }
  return {};
}

Result<std::uint64_t> start_or_extend_drain(const ApiRequestFn& call_api, const std::string& region,
                                            std::int64_t for_ms) {
  const Result<wire::Json> answer =
      call_api("PUT", region_api_path(region) + "/drain", "{\"for_ms\":" + std::to_string(for_ms) + "}");
  if (!answer) return Failure(answer.error());
  const wire::Json* const seq = answer->find("seq");
  return seq == nullptr ? 0 : seq->number().value_or(0);
}

Result<void> end_drain(const ApiRequestFn& call_api, const std::string& region, std::uint64_t seq) {
  const auto is_there = [&]() -> Result<bool> {
    const Result<wire::Json> now = call_api("GET", region_api_path(region), "");
    if (!now) return Failure(now.error());
    const std::uint64_t drain_seq = parse_drain_seq(*now);
    return drain_seq != 0 && drain_seq <= seq;
  };
  const Result<bool> before = is_there();
  if (!before) return Failure(before.error());
  if (!*before) return {};
  const Result<wire::Json> ended = call_api("DELETE", region_api_path(region) + "/drain", "");
  if (ended) return {};
  // The DELETE may have failed because the drain expired in the meantime.
  const Result<bool> after = is_there();
  return after && !*after ? Result<void>() : Result<void>(Failure(ended.error()));
}

}  // namespace meridian::drill
