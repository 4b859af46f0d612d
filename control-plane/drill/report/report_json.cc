#include "control-plane/drill/report/report.h"
#include "lib/wire/json.h"

namespace meridian::drill {
namespace {

using wire::JsonWriter;

std::string decimal(double number) {
  char text[64];
  return {text, static_cast<std::size_t>(std::snprintf(text, sizeof text, "%.6g", number))};
}

constexpr std::array<std::string_view, kPhases> kPhaseNames = {"before", "during", "after"};

void write_harm(const UserOutageStats& harm, JsonWriter& to) {
  to.key("hurt").begin_object().key("users_share").raw_json(decimal(harm.users));
  to.key("median_us").integer(harm.median_us).key("worst_us").integer(harm.worst_us).end_object();
}

void write_figures(const ClientImpactStats& figures, JsonWriter& to) {
  write_harm(figures.harm, to);
  to.key("sent").number(figures.sent);
  to.key("clients").number(figures.clients).key("requests").number(figures.requests);
  to.key("failed").number(figures.failed_requests()).key("errors").begin_object();
  for (const RequestOutcome end : kRequestOutcomes) {
    const std::uint64_t count = figures.outcome_counts[static_cast<std::size_t>(end)];
    if (end != RequestOutcome::kGood && count > 0) to.key(name_of(end)).number(count);
  }
  to.end_object().key("blackout_us").integer(figures.blackout_us);
  to.key("moved").number(figures.moved).key("moved_without_need").number(figures.moved_without_need);
  to.key("latency").begin_object();
  for (std::size_t phase = 0; phase < kPhases; ++phase) {
    const LatencyPercentiles& latency = figures.latency[phase];
    to.key(kPhaseNames[phase]).begin_object().key("answers").number(latency.response_count);
    if (latency.p50_us) to.key("p50_us").integer(*latency.p50_us);
    if (latency.p99_us) to.key("p99_us").integer(*latency.p99_us);
    to.end_object();
  }
  to.end_object();
}

void write_phases(std::string_view name, const std::array<std::optional<double>, kPhases>& values,
                  JsonWriter& to) {
  to.key(name).begin_object();
  for (std::size_t phase = 0; phase < kPhases; ++phase) {
    if (values[phase]) to.key(kPhaseNames[phase]).raw_json(decimal(*values[phase]));
  }
  to.end_object();
}

void write_lines(std::string_view name, const std::vector<std::string>& lines, JsonWriter& to) {
  to.key(name).begin_array();
  for (const std::string& line : lines) to.string(line);
  to.end_array();
}

void write_moves(const DrillReportData& report, JsonWriter& to) {
  to.key("moves").begin_array();
  for (const ClientRegionChange& move : report.moves) {
    const SimulatedClient& client = report.record->clients[move.client];
    to.begin_object().key("place").string(report.topology->places[client.place].name);
    to.key("client_with").string(name_of(client.kind)).key("dns_server").string(client.resolver);
    to.key("ipv6").boolean(client.is_ipv6).key("cache_phase").raw_json(decimal(client.cache_phase));
    to.key("from").string(report.topology->regions[move.from].name);
    to.key("to").string(report.topology->regions[move.to].name);
    to.key("at_us").integer(move.at_us).key("needed").boolean(move.was_needed).end_object();
  }
  to.end_array();
}

void write_regions(const DrillReportData& report, JsonWriter& to) {
  if (report.regions.empty()) return;
  to.key("regions").begin_array();
  for (std::size_t i = 0; i < report.regions.size(); ++i) {
    const DrillRegion& region = report.topology->regions[i];
    to.begin_object().key("name").string(region.name).key("capacity").raw_json(decimal(region.capacity));
    to.key("expected_per_s").raw_json(decimal(region.expected));
    write_phases("requests_per_s", report.regions[i].requests_per_s, to);
    write_phases("error_share", report.regions[i].error_share, to);
    to.end_object();
  }
  to.end_array();
}

}  // namespace

std::string to_json(const DrillReportData& report) {
  const DrillMeasurements& record = *report.record;
  std::string text;
  JsonWriter to(text);
  to.begin_object().key("format").number(1).key("region").string(report.region());
  to.key("kind").string(name_of(record.fault)).key("began_ms").integer(report.began_ms);
  write_fault_details(record.dimensions, record.further_faults, to);
  to.key("resolution_us").integer(record.interval_us).key("end_us").integer(record.end_us);
  if (record.fault_us != INT64_MAX) to.key("fault_us").integer(record.fault_us);
  if (record.heal_us != INT64_MAX) to.key("heal_us").integer(record.heal_us);
  write_lines("summary", summary_sentences(report), to);
  write_harm(report.harm, to);
  to.key("all").begin_object();
  write_figures(report.all, to);
  to.end_object().key("rows").begin_array();
  for (const ClientImpactRow& row : report.rows) {
    to.begin_object().key("place").string(report.topology->places[row.place].name);
    to.key("clients_with").string(name_of(row.kind)).key("affected").boolean(row.is_affected);
    write_figures(row.figures, to);
    to.end_object();
  }
  to.end_array().key("time_line").begin_array();
  for (const TimelineEvent& event : report.events) {
    to.begin_object().key("at_us").integer(event.at_us).key("what").string(event.what);
    to.key("text").string(event.text).key("resolution_us").integer(event.resolution_us).end_object();
  }
  to.end_array();
  write_moves(report, to);
  write_regions(report, to);
  write_phases("hit_share", report.cache_effect.hit_share, to);
  write_phases("origin_requests_per_s", report.cache_effect.origin_requests_per_s, to);
  if (report.cache_effect.warm_after_us) to.key("warm_after_us").integer(*report.cache_effect.warm_after_us);
  if (report.cache_effect.origin_factor)
    to.key("origin_factor").raw_json(decimal(*report.cache_effect.origin_factor));
  to.key("budget").begin_array();
  for (const DrillLimitResult& finding : report.budget_checks) {
    to.begin_object().key("limit").string(finding.limit_key).key("found").string(finding.result_text);
    to.key("broken").boolean(finding.is_exceeded).key("unproven").boolean(finding.is_unproven).end_object();
  }
  to.end_array();
  if (report.diagnosis) write_json(*report.diagnosis, to.key("diagnosis"));
  write_lines("notes", report.notes, to);
  write_lines("cannot_tell", measurement_caveats(report), to);
  to.end_object();
  return text + "\n";
}

}  // namespace meridian::drill
