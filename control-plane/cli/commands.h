#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/cli/drill/plan.h"
#include "lib/base/result.h"

namespace meridian::cli {

struct DnsExportOptions {
  std::string format, zone;
  std::string protocol = "https";
  std::optional<unsigned> port;
  bool shares_checks = false;
  std::string current_file, reference;
  std::vector<std::string> aliases;
};

// The command and its options, as parse_command_line() has read them.
struct Options {
  enum class Command : std::uint8_t {
    kNone,
    kLogin,
    kConsole,
    kState,
    kLog,
    kPurge,
    kTokenList,
    kTokenMake,
    kTokenRevoke,
    kStoreMigrate,
    kBackup,
    kCompletion,
    kConfigCheck,
    kConfigDiff,
    kConfigApply,
    kConfigHistory,
    kConfigShow,
    kConfigRollback,
    kConfigStatus,
    kConfigHalt,
    kConfigResume,
    kDeadLetters,
    kPurgeStatus,
    kNames,
    kEdgeAdd,
    kEdgeSet,
    kEdgeShow,
    kEdgeToken,
    kEdgeList,
    kEdgeDrain,
    kEdgeUndrain,
    kEdgeRemove,
    kEdgeRevoke,
    kAuthorityShow,
    kAuthorityRotate,
    kRegionList,
    kRegionDrain,
    kRegionRestore,
    kWhy,
    kGeoFetch,
    kGeoStatus,
    kGeoLookup,
    kMapShow,
    kMapDiff,
    kExplain,
    kDrillRegion,
    kBird,
    kRequests,
    kTop,
    kDoctor,
    kSign,
    kCertificates,
    kDnsExport,
  };
  Command command = Command::kNone;
  std::string login_file;
  bool json = false;

  // login
  std::vector<std::string> servers;
  std::string token_file;
  std::string ca_file;
  std::string ca_fingerprint;
  // state, log
  std::optional<std::uint64_t> at;
  std::optional<std::uint64_t> after;
  std::optional<std::int64_t> since_ms;  // since the Unix epoch
  std::string kind;                      // also of `names`
  std::string author;
  bool follow = false;
  // purge
  std::vector<std::string> urls, prefixes, tags;
  std::string site;
  bool all = false;
  bool soft = false;
  std::string key;
  std::int64_t timeout_ms = 30'000;
  bool verify = false;
  std::vector<std::string> verify_urls;
  std::uint64_t seq = 0;  // of `purge status`
  // edge
  std::string region, peer;
  bool is_new_region = false;  // the fleet's configuration need not name it yet
  std::vector<std::string> addresses, labels;
  std::optional<std::uint64_t> weight;
  // region drain
  std::optional<std::int64_t> for_ms;
  bool force = false;
  // token
  std::string name, role, id;
  std::vector<std::string> sites;
  // config, backup
  std::string file, message;
  std::vector<std::string> stages;
  std::optional<double> error_budget;  // a share
  std::optional<std::uint64_t> version;
  bool yes = false;
  bool wait = false;
  std::int64_t rollout_timeout_ms = 3'600'000;
  // store migrate
  std::string from, to;
  // geo
  // The sources of `geo fetch`; an empty one is not tried.
  std::string releases = "https://github.com/sapics/ip-location-db/releases/download";
  std::string registry = "https://registry.npmjs.org";
  std::string folder = ".";
  bool city = false;
  std::string edge;  // url of its admin listener
  std::string address;
  std::vector<std::string> databases;
  // map, explain
  std::vector<std::string> dead, drained, weights;
  std::string access_log;
  bool areas = false;
  std::string url;
  drill::DrillOptions drill;
  // logs, top: the query of the API, by name; what is empty is not sent
  std::map<std::string, std::string> live;
  // bird, doctor
  std::vector<std::string> files, sources;
  bool verbose = false;
  // sign, with `url`, `for_ms`, `file` and `address`
  std::string paths;
  std::string key_id = "meridian";
  std::string token_name = "__token__";
  bool cookies = false;
  // dns export, with `file`, `site` and `to`
  DnsExportOptions dns_export;
  // completion
  std::string shell;
};

// Runs the command, and prints the answer to standard output. The caller prints the error and sets the exit
// status.
[[nodiscard]] Result<void> run(const Options& options);

// The exit status for an error, as `meridian --help` lists them.
int exit_status_of(const Error& error);
// Errors about a purge or a version that is in the log:
inline constexpr ErrorCode kNotEverywhere = ErrorCode::kCancelled;  // not every edge has applied it in time
inline constexpr ErrorCode kNotProven =
    ErrorCode::kNotFound;  // not every edge has proven that it is in force
// Whether a drill failed because the impact on its users exceeded the budget.
inline bool is_drill_over_budget(const Error& error) {
  return error.code == ErrorCode::kRefused && error.source == ErrorSource::kClient;
}
// Whether a drill did not run because nobody confirmed it.
inline bool is_unconfirmed_drill(const Error& error) {
  return error.code == ErrorCode::kRefused && error.source == ErrorSource::kOperator;
}

// Copies a whole log to another, empty store, and prints the number of the last entry.
[[nodiscard]] Result<void> migrate_store(const Options& options);

}  // namespace meridian::cli
