#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/wire/area_traffic.h"
#include "lib/wire/names.h"
#include "lib/wire/site_traffic.h"
#include "lib/wire/verdict.h"

// The report that an edge sends to every node of its control plane (`POST /v1/edges/self/report`): its part
// of the heartbeats, and soon after it has applied or refused something. A node keeps reports in memory for a
// while. The log does not store them, except for widened purges. Pure functions.
//
//   {"edge":"fra-1","region":"eu","version":"0.4.0","started_ms":...,"after_crash":false,
//    "draining":false,
//    "applied_seq":121,"epoch":3,"era":1766000000000000,"chain":"03bc...",
//    "config":{"version":7,"hash":"9a...","refused":{"version":8,"why":"..."}},
//    "load_permille":210,"requests":1000,"hits":900,"errors":2,
//    "purge_hits":[{"seq":121,"objects":14}],"widened":[{"seq":119,"to":"site shop","why":"..."}],
//    "sight":{"again_ms":1000,"nodes":2,"reaches_origin":true,"regions":[{"region":"us","state":"up"}]},
//    "areas":"DE 6400 23 460000","metrics":"https://10.0.1.11:9180",
//    "older_node":{"url":"https://control-2:7400","log_format":1},
//    "sites":[{"site":"shop","span_ms":10000,"counts":"120 90 3 0 1 80 10 0 0 0 0 20 9 1 0 0 0"}]}
//
// All counters but those of `sites` start at `started_ms`. To get rates, take the difference of two reports.
namespace meridian::wire {

// The objects that matched a purge so far. Objects are checked when they are looked up, so the number grows
// for a while.
struct PurgeMatchCount {
  std::uint64_t seq = 0;
  std::uint64_t objects = 0;
  bool operator==(const PurgeMatchCount&) const = default;
};

// A purge that the edge could not read completely and therefore widened: it purged more than the purge names.
struct WidenedPurge {
  std::uint64_t seq = 0;
  std::string to;   // "site shop", "all"
  std::string why;  // a sentence
  bool operator==(const WidenedPurge&) const = default;
};

// A version of the configuration that the edge has refused, and why.
struct RefusedConfig {
  std::uint64_t version = 0;
  std::string why;
  bool operator==(const RefusedConfig&) const = default;
};

// The kinds of log entries that a node can read. Format 1 is that of the first release. Format 2 adds
// verdicts, maps, drains, client load and certificates. A node names its format in each answer to a report.
inline constexpr std::uint64_t kFirstLogFormat = 1;
inline constexpr std::uint64_t kLogFormat = 2;
inline constexpr std::string_view kLogFormatField = "Meridian-Log-Format";

// A control node that would stop at an entry of kLogFormat, or may do so. Nodes do not talk to each other, so
// the edges tell them.
struct OutdatedControlNode {
  std::string url;
  std::uint64_t log_format = 0;  // 0: the node has accepted no report of this edge
  bool operator==(const OutdatedControlNode&) const = default;
};

struct EdgeStatusReport {
  std::string edge;             // the edge's name; must match the certificate that the edge sends
  std::string region;           // may be empty
  std::string version;          // of the program
  std::int64_t started_ms = 0;  // start of the program by the edge's clock, since the Unix epoch
  bool after_crash = false;     // the previous process crashed
  bool draining = false;
  // The last event of the stream whose effects are durable and in force, and its chain (event.h).
  std::uint64_t applied_seq = 0;
  std::uint64_t epoch = 0;  // the highest that it has seen
  std::uint64_t chain = 0;
  std::uint64_t era = 0;  // of the log that applied_seq refers to; 0: unknown
  // The fleet's configuration in force; 0 and "" if the edge uses only its own file.
  std::uint64_t config_version = 0;
  std::string config_hash;
  std::optional<RefusedConfig> refused;  // the latest, until it or a later one is in force
  std::uint64_t load_permille = 0;       // recent load: the used share of the capacity of all workers
  std::uint64_t requests = 0;
  std::uint64_t hits = 0;                   // requests answered from the cache
  std::uint64_t errors = 0;                 // answers of 500 and above
  std::vector<PurgeMatchCount> purge_hits;  // of the newest purges
  // Each report repeats these until a node has answered 2xx.
  std::vector<WidenedPurge> widened;
  std::optional<HealthView> health_view;  // if the fleet's document has `health`
  std::vector<AreaTraffic> areas;         // while the control plane steers clients, in some of the reports
  // Where the edge serves /metrics: scheme, host and port. The host may be 0.0.0.0 or [::], which means any
  // address of the edge.
  std::string metrics;
  // The sites that have had requests since the last report on them to this node, in some of the reports.
  std::vector<SiteTraffic> sites;
  std::optional<OutdatedControlNode> older_node;  // the oldest of the edge's other nodes, if any is older
  bool operator==(const EdgeStatusReport&) const = default;
};

inline constexpr std::size_t kMaxReportBytes = 256 * 1024;
inline constexpr std::size_t kMaxPurgeHits = 256;
inline constexpr std::size_t kMaxWidened = 16;
inline constexpr std::size_t kMaxReasonBytes = 1024;
inline constexpr std::size_t kMaxMetricsBytes = 300;
inline constexpr std::size_t kMaxNodeUrlBytes = 300;

// Shortens values that exceed the limits above, so that the result can always be parsed.
std::string serialize(const EdgeStatusReport& report);
// Unknown members are ignored. Known members with invalid values are refused.
[[nodiscard]] Result<EdgeStatusReport> parse_report(std::string_view text);

}  // namespace meridian::wire
