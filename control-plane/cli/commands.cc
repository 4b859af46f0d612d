#include "control-plane/cli/commands.h"

#include <cstdio>

#include "control-plane/cli/advice/advise_command.h"
#include "control-plane/cli/client/api_session.h"
#include "control-plane/cli/cluster/backup.h"
#include "control-plane/cli/cluster/edge_commands.h"
#include "control-plane/cli/cluster/log_commands.h"
#include "control-plane/cli/cluster/recovery_commands.h"
#include "control-plane/cli/completion.h"
#include "control-plane/cli/configuration/config_commands.h"
#include "control-plane/cli/configuration/explain_request.h"
#include "control-plane/cli/configuration/router_config.h"
#include "control-plane/cli/credentials/certificate_command.h"
#include "control-plane/cli/credentials/console_command.h"
#include "control-plane/cli/credentials/join_commands.h"
#include "control-plane/cli/credentials/secret_commands.h"
#include "control-plane/cli/credentials/sign_command.h"
#include "control-plane/cli/credentials/token_commands.h"
#include "control-plane/cli/drills/region_drill.h"
#include "control-plane/cli/monitoring/doctor_command.h"
#include "control-plane/cli/monitoring/history_commands.h"
#include "control-plane/cli/monitoring/incident_commands.h"
#include "control-plane/cli/monitoring/live_commands.h"
#include "control-plane/cli/monitoring/prometheus_config.h"
#include "control-plane/cli/names.h"
#include "control-plane/cli/options.h"
#include "control-plane/cli/output/output.h"
#include "control-plane/cli/output/table.h"
#include "control-plane/cli/purge/local_purge.h"
#include "control-plane/cli/purge/purge_commands.h"
#include "control-plane/cli/steering/dns_command.h"
#include "control-plane/cli/steering/explain.h"
#include "control-plane/cli/steering/fleet_map.h"
#include "control-plane/cli/steering/geo_commands.h"
#include "control-plane/cli/steering/map_commands.h"
#include "control-plane/cli/steering/region_commands.h"
#include "lib/net/x509/certificates.h"

namespace meridian::cli {
namespace {

void print_json(const wire::Json& json) { print(json.to_text() + "\n"); }

// Login timeout per node, used if there are other nodes to try.
constexpr std::int64_t kLoginTimeoutMs = 5000;

// Verifies the token against one control node.
Result<void> try_login(SavedLogin login, const std::string& server) {
  const bool has_others = login.servers.size() > 1;
  login.servers = {server};
  const auto session = ApiSession::open(login);
  if (!session) return Failure(session.error());
  if (has_others) (*session)->set_timeout(kLoginTimeoutMs);
  const auto state = (*session)->request_json("GET", "/v1/state");
  if (state) return {};
  Error error = state.error();
  error.context = explain_login_failure(login, server, error);
  return Failure(std::move(error));
}

// Saves the credentials if at least one node accepts them; the other nodes may be down.
Result<void> login(const CliOptions& options, const std::string& path) {
  Result<std::string> token = read_token(options.token_file);
  if (!token) return Failure(token.error());
  SavedLogin login{options.servers, *std::move(token), options.ca_file, ""};
  if (!options.ca_fingerprint.empty()) {
    Result<std::string> pin = parse_fingerprint(options.ca_fingerprint);
    if (!pin) return Failure(pin.error());
    login.pin = *std::move(pin);
  }
  std::string good;
  std::vector<Error> errors;
  for (const std::string& server : login.servers) {
    if (const auto tried = try_login(login, server); !tried) {
      errors.push_back(tried.error());
    } else {
      good.append(good.empty() ? "" : ", ").append(server);
    }
  }
  if (good.empty()) return Failure(errors.front());
  if (auto written = write_login(path, login); !written) return written;
  for (const Error& error : errors)
    std::fprintf(stderr, "meridian: warning: %s\n", replace_control_chars(error.context, '?').c_str());
  if (const auto session = errors.empty() ? ApiSession::open(login) : Failure(errors.front()))
    add_listed_nodes_to_login(**session, path);
  print("logged in at " + good + "\n");
  return {};
}

Result<void> show_state(ApiSession& session, const CliOptions& options) {
  const auto state =
      session.request_json("GET", "/v1/state" + (options.at ? "?at=" + std::to_string(*options.at) : ""));
  if (!state) return Failure(state.error());
  if (options.json) {
    print_json(*state);
  } else {
    print(format_cluster_state(*state));
  }
  return {};
}

}  // namespace

int exit_status_for_error(const Error& error) {
  if (is_drill_over_budget(error)) return 6;
  if (is_drill_not_confirmed_error(error)) return 7;
  switch (error.code) {
    case ErrorCode::kInvalid:
      return 1;
    case kNotAppliedEverywhere:
      return 4;
    case kNotVerified:
      return 5;
    default:
      return 3;
  }
}

Result<void> run_cli_command(const CliOptions& options) {
  const std::string path = options.login_file.empty() ? default_login_path() : options.login_file;
  if (options.command == CliOptions::Command::kCompletion) {
    print(completion_script(options.shell, describe_commands()));
    return {};
  }
  if (options.command == CliOptions::Command::kLogin) return login(options, path);
  if (options.command == CliOptions::Command::kConsole) return open_console(options);
  if (options.command == CliOptions::Command::kStoreMigrate) return migrate_store(options);
  if (options.command == CliOptions::Command::kConfigCheck) return run_config_check(options);
  if (is_geo_command(options.command)) return run_geo_command(options);
  if (options.command == CliOptions::Command::kMapShow) return show_steering_map(options);
  if (options.command == CliOptions::Command::kMapDiff) return diff_steering_maps(options);
  if (options.command == CliOptions::Command::kExplain) return explain_steering(options);
  if (options.command == CliOptions::Command::kExplainRequest) return explain_request(options);
  if (options.command == CliOptions::Command::kDrillRegion) return run_drill(options);
  if (options.command == CliOptions::Command::kBird) return print_bird_config(options);
  if (options.command == CliOptions::Command::kDoctor) return run_doctor(options);
  if (options.command == CliOptions::Command::kDnsExport) return export_dns(options);
  if (options.command == CliOptions::Command::kSign) return run_sign(options);
  if (options.command == CliOptions::Command::kCertificates) return show_certificates(options);
  if (options.command == CliOptions::Command::kCertificateRenew) return renew_certificate(options);
  const auto session = open_api_session(options);
  if (!session) return Failure(session.error());
  switch (options.command) {
    case CliOptions::Command::kState:
      return show_state(**session, options);
    case CliOptions::Command::kLog:
      return show_log(**session, options);
    case CliOptions::Command::kRequests:
      return show_live_requests(**session, options);
    case CliOptions::Command::kTop:
      return show_top_n_requests(**session, options);
    case CliOptions::Command::kAdvise:
      return run_advise(**session, options);
    case CliOptions::Command::kPurge:
      return (*session)->is_local() ? run_local_purge(**session, options) : run_purge(**session, options);
    case CliOptions::Command::kTokenList:
      return list_tokens(**session, options);
    case CliOptions::Command::kTokenMake:
      return make_token(**session, options);
    case CliOptions::Command::kTokenRevoke:
      return revoke_token(**session, options);
    case CliOptions::Command::kSecretSet:
      return set_secret(**session, options);
    case CliOptions::Command::kSecretList:
      return list_secrets(**session, options);
    case CliOptions::Command::kSecretRemove:
      return remove_secret(**session, options);
    case CliOptions::Command::kSecretRollback:
      return roll_back_secret(**session, options);
    case CliOptions::Command::kAcknowledge:
      return acknowledge_problem(**session, options);
    case CliOptions::Command::kBlock:
      return add_block(**session, options);
    case CliOptions::Command::kUnblock:
      return remove_block(**session, options);
    case CliOptions::Command::kBlocks:
      return list_blocks(**session, options);
    case CliOptions::Command::kTimeline:
      return show_timeline(**session, options);
    case CliOptions::Command::kUsage:
      return show_usage(**session, options);
    case CliOptions::Command::kNotifyTest:
      return test_webhook(**session, options);
    case CliOptions::Command::kPrometheusConfig:
      return write_prometheus_config(**session, options);
    case CliOptions::Command::kBackup:
      return save_backup(**session, options);
    case CliOptions::Command::kRecovery:
      return show_recovery(**session, options);
    case CliOptions::Command::kRecoveryKeep:
    case CliOptions::Command::kRecoveryDiscard:
      return decide_recovery(**session, options);
    case CliOptions::Command::kDeadLetters:
      return show_purge_dead_letters(**session, options);
    case CliOptions::Command::kPurgeStatus:
      return show_purge_status(**session, options);
    case CliOptions::Command::kRegionList:
      return list_regions(**session, options);
    case CliOptions::Command::kRegionDrain:
      return drain_region(**session, options);
    case CliOptions::Command::kRegionRestore:
      return restore_region(**session, options);
    case CliOptions::Command::kWhy:
      return explain_region_health(**session, options);
    case CliOptions::Command::kNames:
      return print_resource_names(**session, options);
    default:
      if (is_edge_command(options.command)) return run_edge_command(**session, options);
      if (is_join_token_command(options.command)) return run_join_token_command(**session, options);
      return run_config_command(**session, options);
  }
}

}  // namespace meridian::cli
