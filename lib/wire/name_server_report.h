#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/verdict.h"

namespace meridian::wire {

// The probe results of a name server.
struct NameServerHealthReport {
  std::string observer;
  std::string region;  // `observe.region`, or else the observer's name
  ObserverHealthReport view;
  // The results of its neighbours, which may not reach the control plane. They have no neighbours of their
  // own.
  std::vector<NameServerHealthReport> neighbours = {};
  bool operator==(const NameServerHealthReport&) const = default;
};

// The heartbeat that a name server sends to every control node (`POST /v1/name-servers/report`):
//
//   {"host":"ns-fra","listen":["192.0.2.53"],"old_geo_files":[{"file":"/var/lib/city.mmdb","cause":"..."}]}
struct NameServerReport {
  struct OldGeoFile {
    std::string file;
    std::string cause;  // see ObservedProblem::cause
    bool operator==(const OldGeoFile&) const = default;
  };
  std::string host;                 // the machine's host name
  std::vector<std::string> listen;  // the IP addresses at which the server answers queries
  std::vector<OldGeoFile> old_geo_files;
  std::optional<NameServerHealthReport> health = {};  // "observer", "region", "sight" and "neighbours"
  // The regions that are drained at this server only, each with the age of its drain in milliseconds.
  std::map<std::string, std::int64_t> drains = {};
  std::int64_t started_ms = 0;  // 0 if the release sends neither this nor the next two
  std::string version = {};
  std::vector<std::string> impairments = {};  // see lib/stats/impairment_detector.h
  std::string geo_gap = {};                   // why some clients cannot be steered by location
  // The regions that are ramping up in this server's answers, each with the Unix time of its first step;
  // nullopt from an older release.
  std::optional<std::map<std::string, std::int64_t>> ramps = {};
  std::vector<std::string> dead_regions = {};  // by the verdicts that this server acts on
  std::int64_t sent_ms = 0;                    // Unix time; 0 from an older release
  // The names that a configuration has removed, and that resolvers still ask for.
  std::vector<std::string> removed_names = {};
  std::vector<std::string> former_names = {};  // the same, for names that this server still answers
  // The regions whose addresses resolvers have got within the last three seconds.
  std::vector<std::string> resolved_regions = {};
  std::vector<std::string> ordered_drains = {};  // those of `drains` that are not from manual failback
  bool operator==(const NameServerReport&) const = default;
};

// A report that a control node has received, and passes on in its response to a heartbeat.
struct RelayedReport {
  std::string observer;
  std::string region;
  ObserverHealthReport view;
  bool is_edge = true;
  std::uint64_t age_ms = 0;
  bool operator==(const RelayedReport&) const = default;
};
// Writes the member "reports" into an open JSON object, unless the reports are too large for a response.
void write_relayed_reports(const std::vector<RelayedReport>& reports, JsonWriter& to);
// Returns nullopt if the response has no valid member "reports".
std::optional<std::vector<RelayedReport>> read_relayed_reports(const Json& response);

// Limit for each list of the report.
inline constexpr std::size_t kMaxNameServerReportItems = 16;

// Truncates values that exceed their limits, so that the result can always be parsed.
std::string serialize(const NameServerReport& report);
// Ignores unknown members, and rejects known members with invalid values.
[[nodiscard]] Result<NameServerReport> parse_name_server_report(std::string_view text);

}  // namespace meridian::wire
