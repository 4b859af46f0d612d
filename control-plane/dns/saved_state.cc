#include "control-plane/dns/saved_state.h"

#include <algorithm>
#include <filesystem>
#include <optional>
#include <utility>

#include "lib/base/private_file.h"
#include "lib/wire/fleet_config.h"

namespace meridian::name_server {
namespace {

constexpr std::string_view kFleetConfigFile = "/fleet.yaml";
// File with the leader's health verdicts, one per line.
constexpr std::string_view kVerdicts = "/verdicts.json";
// File with this node's own health verdicts, one per line.
constexpr std::string_view kOwnVerdicts = "/own-verdicts.json";
// File with the draining regions, one per line. A last line of JSON has their details; releases that lack it
// take it for an unknown region.
constexpr std::string_view kDraining = "/draining";
constexpr std::string_view kEdges = "/edges.json";  // file with the edges to probe, one per line

// File with the regions that have answered probes, one per line.
constexpr std::string_view kReached = "/reached";
constexpr std::string_view kUnproven = "/unproven";
// File with lines of a former name and a site's name, separated by a space.
constexpr const char* kFormerNamesFile = "/former-names";
constexpr std::string_view kObserverGroup = "/observers.json";
constexpr std::string_view kMap = "/map.json";
// File with two lines: the Unix time in milliseconds, and the map.
constexpr const char* kOwnMapFile = "/own-map";
constexpr const char* kRetainedFile = "/retained.json";
constexpr const char* kVersionsFile = "/versions.json";
constexpr std::size_t kMaxLinesBytes = 16 * 1024 * 1024;

// Returns the lines of a file, or an empty vector if the file does not exist.
Result<std::vector<std::string>> read_lines(const std::string& file) {
  const Result<std::optional<std::string>> text = read_private_file(file, kMaxLinesBytes);
  if (!text) return Failure(text.error());
  std::vector<std::string> lines;
  std::string_view rest = *text ? std::string_view(**text) : std::string_view();
  while (!rest.empty()) {
    lines.emplace_back(rest.substr(0, rest.find('\n')));
    rest.remove_prefix(std::min(lines.back().size() + 1, rest.size()));
  }
  return lines;
}

Result<std::vector<wire::RegionHealthVerdict>> read_verdicts(const std::string& file) {
  const Result<std::vector<std::string>> lines = read_lines(file);
  if (!lines) return Failure(lines.error());
  std::vector<wire::RegionHealthVerdict> verdicts;
  for (const std::string& line : *lines) {
    // Skip a corrupt line; its region counts as healthy until the next verdict arrives.
    const Result<wire::Json> json = wire::Json::parse(line);
    if (!json) continue;
    if (Result<wire::RegionHealthVerdict> verdict = wire::parse_verdict(*json))
      verdicts.push_back(*std::move(verdict));
  }
  return verdicts;
}

Result<void> write_verdicts(const std::string& file, const std::vector<wire::RegionHealthVerdict>& verdicts) {
  std::string lines;
  for (const wire::RegionHealthVerdict& verdict : verdicts) lines += wire::serialize(verdict) + "\n";
  return write_private_file(file, lines);
}

Result<std::set<std::string>> read_set(const std::string& file) {
  const Result<std::vector<std::string>> lines = read_lines(file);
  if (!lines) return Failure(lines.error());
  return std::set<std::string>(lines->begin(), lines->end());
}

Result<void> write_set(const std::string& file, const std::set<std::string>& items) {
  std::string lines;
  for (const std::string& item : items) lines += item + "\n";
  return write_private_file(file, lines);
}

}  // namespace

Result<SavedControlPlaneState> read_saved_state(const std::string& folder) {
  SavedControlPlaneState saved;
  Result<std::optional<std::string>> document =
      read_private_file(folder + std::string(kFleetConfigFile), wire::kMaxFleetConfigBytes);
  if (!document) return Failure(document.error());
  saved.fleet_config_text = std::move(*document).value_or("");
  Result<std::vector<wire::RegionHealthVerdict>> verdicts = read_verdicts(folder + std::string(kVerdicts));
  if (!verdicts) return Failure(verdicts.error());
  saved.verdicts = *std::move(verdicts);
  Result<std::vector<std::string>> draining = read_lines(folder + std::string(kDraining));
  if (!draining) return Failure(draining.error());
  for (const std::string& line : *draining) {
    if (!line.starts_with('{'))
      saved.drains.regions.try_emplace(line);
    else if (const Result<wire::Json> json = wire::Json::parse(line))
      saved.drains = wire::parse_drain_state(*json).logged;
  }
  Result<std::optional<std::string>> map = read_private_file(folder + std::string(kMap), kMaxLinesBytes);
  if (!map) return Failure(map.error());
  saved.map = std::move(*map).value_or("");
  const Result<std::vector<std::string>> edges = read_lines(folder + std::string(kEdges));
  if (!edges) return Failure(edges.error());
  for (const std::string& line : *edges) {
    const Result<wire::Json> json = wire::Json::parse(line);
    if (!json) continue;
    wire::EdgeRecordView edge = wire::parse_edge_record_view(*json);
    saved.edges.push_back(
        {std::move(edge.name), std::move(edge.region), std::move(edge.addresses), edge.is_draining});
  }
  return saved;
}

Result<void> save_fleet_config(const std::string& folder, std::string_view text) {
  return write_private_file(folder + std::string(kFleetConfigFile), text);
}

Result<void> save_leader_verdicts(const std::string& folder,
                                  const std::vector<wire::RegionHealthVerdict>& verdicts) {
  return write_verdicts(folder + std::string(kVerdicts), verdicts);
}

Result<std::vector<wire::RegionHealthVerdict>> read_local_verdicts(const std::string& folder) {
  return read_verdicts(folder + std::string(kOwnVerdicts));
}

Result<void> save_local_verdicts(const std::string& folder,
                                 const std::vector<wire::RegionHealthVerdict>& verdicts) {
  return write_verdicts(folder + std::string(kOwnVerdicts), verdicts);
}

Result<std::set<std::string>> load_ever_reachable_regions(const std::string& folder) {
  return read_set(folder + std::string(kReached));
}

Result<void> save_ever_reachable_regions(const std::string& folder, const std::set<std::string>& regions) {
  return write_set(folder + std::string(kReached), regions);
}

Result<std::set<std::string>> read_unproven_addresses(const std::string& folder) {
  return read_set(folder + std::string(kUnproven));
}

Result<void> save_unproven_addresses(const std::string& folder, const std::set<std::string>& addresses) {
  return write_set(folder + std::string(kUnproven), addresses);
}

Result<FormerNames::Aliases> read_former_names(const std::string& folder) {
  const Result<std::vector<std::string>> lines = read_lines(folder + kFormerNamesFile);
  if (!lines) return Failure(lines.error());
  FormerNames::Aliases aliases;
  for (const std::string& line : *lines) {
    if (const std::size_t space = line.find(' '); space != std::string::npos)
      aliases.emplace(line.substr(0, space), line.substr(space + 1));
  }
  return aliases;
}

Result<void> save_former_names(const std::string& folder, const FormerNames::Aliases& aliases) {
  std::string lines;
  for (const auto& [name, site] : aliases) lines.append(name).append(" ").append(site).append("\n");
  return write_private_file(folder + kFormerNamesFile, lines);
}

Result<std::string> read_observer_group(const std::string& folder) {
  const Result<std::optional<std::string>> text = read_private_file(folder + std::string(kObserverGroup));
  if (!text) return Failure(text.error());
  return text->value_or("");
}

Result<void> save_observer_group(const std::string& folder, std::string_view text) {
  return write_private_file(folder + std::string(kObserverGroup), text);
}

Result<void> save_logged_drains(const std::string& folder, const wire::LoggedDrains& drains) {
  std::string lines, details;
  for (const auto& [region, drain] : drains.regions) lines += region + "\n";
  wire::JsonWriter writer(details);
  write(wire::DrainState{drains}, writer);
  return write_private_file(folder + std::string(kDraining), lines + details + "\n");
}

Result<void> save_steering_map(const std::string& folder, std::string_view text) {
  return write_private_file(folder + std::string(kMap), text);
}

Result<void> save_observed_edges(const std::string& folder, const std::vector<probe::ObservedEdge>& edges) {
  std::string lines;
  for (const probe::ObservedEdge& edge : edges) {
    wire::JsonWriter writer(lines);
    writer.begin_object().key("name").string(edge.name).key("region").string(edge.region);
    writer.key("draining").boolean(edge.is_draining).key("addresses").begin_array();
    for (const std::string& address : edge.addresses) writer.string(address);
    writer.end_array().end_object();
    lines += '\n';
  }
  return write_private_file(folder + std::string(kEdges), lines);
}

Result<void> save_own_map(const std::string& folder, const steering::SteeringMap* map, std::int64_t now_ms) {
  const std::string file = folder + kOwnMapFile;
  if (map != nullptr)
    return write_private_file(file, std::to_string(now_ms) + "\n" + serialize_steering_map(*map));
  std::error_code error;
  std::filesystem::remove(file, error);
  if (error) return fail(ErrorCode::kIo, ErrorSource::kOperator, file + ": " + error.message());
  return {};
}

std::optional<SavedMap> read_own_map(const std::string& folder, std::int64_t oldest_ms) {
  const Result<std::vector<std::string>> lines = read_lines(folder + kOwnMapFile);
  if (!lines || lines->size() != 2) return std::nullopt;
  const std::optional<std::uint64_t> saved_ms = recovery::parse_record(lines->front()).number();
  Result<steering::SteeringMap> map = steering::parse_steering_map(lines->back());
  if (!saved_ms || std::cmp_less(*saved_ms, oldest_ms) || !map) return std::nullopt;
  return SavedMap{*std::move(map), static_cast<std::int64_t>(*saved_ms)};
}

std::string data_folder_of(const config::DnsConfig& config) {
  if (config.control) return config.control->data_folder;
  return config.observe ? config.observe->data_folder : "";
}

Result<void> save_retained_state(const std::string& folder, const recovery::RetainedState& state,
                                 const recovery::HistoryMark& at, bool with_config) {
  recovery::Sections sections = state.logged_records();
  sections.push_back(state.own_section());
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("at").string(serialize(at));
  for (const auto& [name, json] : sections) writer.key(name).raw_json(json);
  writer.end_object();
  // A held configuration must be on disk before the restored one replaces it.
  if (auto written = write_private_file(folder + kRetainedFile, text); !written || !with_config)
    return written;
  return write_private_file(folder + kVersionsFile, state.logged_config());
}

recovery::HistoryMark load_retained_state(const std::string& folder, recovery::RetainedState& to) {
  const auto read = [&](const char* file) {
    return read_private_file(folder + file, wire::kMaxEventBytes).value_or(std::nullopt).value_or("");
  };
  const wire::Json json = recovery::parse_record(read(kRetainedFile));
  recovery::Sections sections = {{recovery::kConfigKey, read(kVersionsFile)}};
  for (const std::string& name : json.member_names()) sections.emplace_back(name, json.find(name)->to_text());
  to.load(std::move(sections));
  return recovery::parse_history_mark(recovery::member_of(json, "at").text())
      .value_or(recovery::HistoryMark());
}

}  // namespace meridian::name_server
