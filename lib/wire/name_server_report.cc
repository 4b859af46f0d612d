#include "lib/wire/name_server_report.h"

#include <algorithm>
#include <array>
#include <functional>
#include <ranges>

#include "lib/wire/json_object_reader.h"
#include "lib/wire/names.h"
#include "lib/wire/observed_problem.h"
#include "lib/wire/text.h"

namespace meridian::wire {
namespace {

constexpr std::array kNameLists = {std::pair("removed_names", &NameServerReport::removed_names),
                                   std::pair("former_names", &NameServerReport::former_names),
                                   std::pair("ordered_drains", &NameServerReport::ordered_drains)};

constexpr std::size_t kMaxResolvedRegions = 256;

// A name server could not get through a larger response each second.
constexpr std::size_t kMaxRelayedBytes = std::size_t{256} * 1024;

template <class Report>
void write_observer_members(const Report& report, JsonWriter& to) {
  to.key("observer").string(report.observer).key("region").string(report.region);
  write(report.view, to.key("sight"));
}

NameServerHealthReport read_observer_members(JsonObjectReader& fields) {
  NameServerHealthReport report{
      read_edge_or_region_name(fields, "observer"), read_edge_or_region_name(fields, "region"), {}};
  if (const Json* const sight = fields.read_object("sight")) {
    Result<ObserverHealthReport> view = parse_health_view(*sight);
    if (view)
      report.view = *std::move(view);
    else
      fields.report_invalid("sight", view.error().context);
  }
  return report;
}

// Calls `read` for each object of the optional list `name`.
void read_objects(JsonObjectReader& fields, std::string_view name,
                  const std::function<void(JsonObjectReader&)>& read) {
  const Json* const list =
      fields.has_member(name) ? fields.read_array(name, kMaxNameServerReportItems) : nullptr;
  for (std::size_t i = 0; list != nullptr && i < list->items().size(); ++i) {
    JsonObjectReader item(list->items()[i], std::string(name) + "[" + std::to_string(i) + "]");
    item.allow_unknown();
    read(item);
    if (const auto finished = item.finish_validation(); !finished)
      fields.report_invalid(name, finished.error().context);
  }
}

}  // namespace

std::string serialize(const NameServerReport& report) {
  std::string text;
  JsonWriter writer(text);
  writer.begin_object().key("host").string(truncate_utf8(report.host, kMaxProblemNameBytes));
  if (report.health) {
    write_observer_members(*report.health, writer);
    writer.key("neighbours").begin_array();
    for (std::size_t i = 0; i < std::min(report.health->neighbours.size(), kMaxNameServerReportItems); ++i) {
      write_observer_members(report.health->neighbours[i], writer.begin_object());
      writer.end_object();
    }
    writer.end_array();
  }
  if (!report.drains.empty()) {
    auto drains = report.drains;
    while (drains.size() > kMaxNameServerReportItems) drains.erase(std::prev(drains.end()));
    writer.key("drains").begin_array();
    for (const auto& [region, age_ms] : drains) writer.string(region);
    writer.end_array().key("drain_ages_ms").begin_object();
    for (const auto& [region, age_ms] : drains) writer.key(region).integer(age_ms);
    writer.end_object();
  }
  if (report.ramps) {
    writer.key("ramps").begin_array();
    auto ramp = report.ramps->begin();
    for (std::size_t i = 0; i < std::min(report.ramps->size(), kMaxNameServerReportItems); ++i, ++ramp)
      writer.begin_object()
          .key("region")
          .string(ramp->first)
          .key("from_ms")
          .integer(ramp->second)
          .end_object();
    writer.end_array();
  }
  if (!report.dead_regions.empty()) {
    writer.key("dead").begin_array();
    for (std::size_t i = 0; i < std::min(report.dead_regions.size(), kMaxNameServerReportItems); ++i)
      writer.begin_object().key("region").string(report.dead_regions[i]).end_object();
    writer.end_array();
  }
  for (const auto& [key, member] : kNameLists) {
    if ((report.*member).empty()) continue;
    writer.key(key).begin_array();
    for (const std::string& name : report.*member | std::views::take(kMaxNameServerReportItems))
      writer.begin_object().key("name").string(truncate_utf8(name, kMaxProblemNameBytes)).end_object();
    writer.end_array();
  }
  if (!report.resolved_regions.empty()) {
    writer.key("resolved_regions").begin_array();
    for (const std::string& region : report.resolved_regions | std::views::take(kMaxResolvedRegions))
      writer.string(region);
    writer.end_array();
  }
  if (!report.geo_gap.empty())
    writer.key("geo_gap").string(truncate_utf8(report.geo_gap, kMaxProblemCauseBytes));
  if (report.sent_ms > 0) writer.key("sent_ms").integer(report.sent_ms);
  if (report.started_ms > 0) {
    writer.key("started_ms")
        .integer(report.started_ms)
        .key("version")
        .string(report.version)
        .key("impairments")
        .begin_array();
    for (std::size_t i = 0; i < std::min(report.impairments.size(), kMaxNameServerReportItems); ++i)
      writer.string(report.impairments[i]);
    writer.end_array();
  }
  writer.key("listen").begin_array();
  for (std::size_t i = 0; i < std::min(report.listen.size(), kMaxNameServerReportItems); ++i)
    writer.string(truncate_utf8(report.listen[i], kMaxProblemNameBytes));
  writer.end_array().key("old_geo_files").begin_array();
  for (std::size_t i = 0; i < std::min(report.old_geo_files.size(), kMaxNameServerReportItems); ++i) {
    const NameServerReport::OldGeoFile& old = report.old_geo_files[i];
    writer.begin_object().key("file").string(truncate_utf8(old.file, kMaxProblemNameBytes));
    writer.key("cause").string(truncate_utf8(old.cause, kMaxProblemCauseBytes)).end_object();
  }
  writer.end_array().end_object();
  // A node refuses a larger body, and the name server would then look dead.
  constexpr std::size_t kMaxBytes = std::size_t{128} * 1024;
  if (text.size() <= kMaxBytes || !report.health) return text;
  NameServerReport shorter = report;
  shorter.health.reset();
  return serialize(shorter);
}

void write_relayed_reports(const std::vector<RelayedReport>& reports, JsonWriter& to) {
  std::string text;
  JsonWriter writer(text);
  writer.begin_array();
  for (const RelayedReport& report : reports) {
    write_observer_members(report, writer.begin_object());
    writer.key("edge").boolean(report.is_edge).key("age_ms").number(report.age_ms).end_object();
  }
  writer.end_array();
  if (text.size() <= kMaxRelayedBytes) to.key("reports").raw_json(text);
}

std::optional<std::vector<RelayedReport>> read_relayed_reports(const Json& response) {
  const Json* const list = response.find("reports");
  if (list == nullptr || !list->is_kind(Json::Kind::kArray)) return std::nullopt;
  std::vector<RelayedReport> reports;
  for (const Json& item : list->items()) {
    JsonObjectReader fields(item, "reports");
    fields.allow_unknown();
    NameServerHealthReport read = read_observer_members(fields);
    reports.push_back({std::move(read.observer), std::move(read.region), std::move(read.view),
                       fields.read_bool("edge"), fields.read_number("age_ms", INT32_MAX)});
    if (!fields.finish_validation()) return std::nullopt;
  }
  return reports;
}

Result<NameServerReport> parse_name_server_report(std::string_view text) {
  const Result<Json> json = Json::parse(text);
  if (!json) return Failure(json.error());
  JsonObjectReader fields(*json, "");
  fields.allow_unknown();
  NameServerReport report;
  report.host = fields.read_string("host", 0, kMaxProblemNameBytes);
  if (const Json* const drains =
          fields.has_member("drains") ? fields.read_array("drains", kMaxNameServerReportItems) : nullptr) {
    const Json* const ages =
        fields.has_member("drain_ages_ms") ? fields.read_object("drain_ages_ms") : nullptr;
    for (const Json& region : drains->items()) {
      if (!is_edge_name(region.text())) fields.report_invalid("drains", "must have names of regions");
      const Json* const age = ages == nullptr ? nullptr : ages->find(region.text());
      const std::uint64_t age_ms = age == nullptr ? 0 : age->number().value_or(UINT64_MAX);
      if (age_ms > INT64_MAX) fields.report_invalid("drain_ages_ms", "must have numbers of milliseconds");
      report.drains[region.text()] = static_cast<std::int64_t>(age_ms);
    }
  }
  if (const Json* const listen = fields.read_array("listen", kMaxNameServerReportItems)) {
    for (const Json& address : listen->items()) {
      if (!address.is_kind(Json::Kind::kString) || address.text().size() > kMaxProblemNameBytes)
        fields.report_invalid("listen", "must have IP addresses");
      report.listen.push_back(address.text());
    }
  }
  if (fields.has_member("geo_gap")) report.geo_gap = fields.read_string("geo_gap", 0, kMaxProblemCauseBytes);
  if (fields.has_member("sent_ms")) report.sent_ms = fields.read_time_ms("sent_ms");
  if (fields.has_member("started_ms")) report.started_ms = fields.read_time_ms("started_ms");
  if (const Json* const causes =
          report.started_ms > 0 ? fields.read_array("impairments", kMaxNameServerReportItems) : nullptr) {
    report.version = fields.read_string("version", 0, kMaxProblemNameBytes);
    for (const Json& cause : causes->items())
      report.impairments.push_back(truncate_utf8(cause.text(), kMaxProblemCauseBytes));
  }
  if (fields.has_member("sight")) {
    report.health = read_observer_members(fields);
    read_objects(fields, "neighbours", [&](JsonObjectReader& neighbour) {
      report.health->neighbours.push_back(read_observer_members(neighbour));
    });
  }
  read_objects(fields, "old_geo_files", [&](JsonObjectReader& file) {
    report.old_geo_files.push_back({file.read_string("file", 0, kMaxProblemNameBytes),
                                    file.read_string("cause", 0, kMaxProblemCauseBytes)});
  });
  read_objects(fields, "dead", [&](JsonObjectReader& dead) {
    report.dead_regions.push_back(read_edge_or_region_name(dead, "region"));
  });
  for (const auto& [key, member] : kNameLists) {
    read_objects(fields, key, [&names = report.*member](JsonObjectReader& each) {
      names.push_back(each.read_string("name", 1, kMaxProblemNameBytes));
    });
  }
  if (const Json* const regions = fields.has_member("resolved_regions")
                                      ? fields.read_array("resolved_regions", kMaxResolvedRegions)
                                      : nullptr) {
    for (const Json& region : regions->items()) {
      if (!is_edge_name(region.text()))
        fields.report_invalid("resolved_regions", "must have names of regions");
      report.resolved_regions.push_back(region.text());
    }
  }
  if (fields.has_member("ramps")) {
    read_objects(fields, "ramps", [&ramps = report.ramps.emplace()](JsonObjectReader& ramp) {
      // The limit leaves room to add the length of a ramp.
      ramps[read_edge_or_region_name(ramp, "region")] =
          static_cast<std::int64_t>(ramp.read_number("from_ms", INT64_MAX / 2));
    });
  }
  if (const auto finished = fields.finish_validation(); !finished) return Failure(finished.error());
  return report;
}

}  // namespace meridian::wire
