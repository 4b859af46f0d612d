#include "control-plane/cli/configuration/config_commands.h"

#include <unistd.h>

#include <cmath>
#include <iostream>

#include "config/warnings/warnings.h"
#include "config/yaml/yaml_tree.h"
#include "control-plane/cli/cluster/recovery_commands.h"
#include "control-plane/cli/cluster/silent_name_servers.h"
#include "control-plane/cli/configuration/fleet_file.h"
#include "control-plane/cli/credentials/secret_commands.h"
#include "control-plane/cli/output/output.h"
#include "control-plane/cli/output/table.h"
#include "control-plane/cli/steering/geo_check.h"
#include "lib/http/message.h"
#include "lib/wire/rollout_plan.h"

namespace meridian::cli {
namespace {

constexpr std::int64_t kRolloutPollMs = 300;
constexpr std::string_view kDriftMessage = "the document differs from the newest version";

bool has_site_token(ApiSession& session) {
  const Result<wire::Json> caller = session.request_json("GET", "/v1/session");
  const wire::Json* const sites = caller ? caller->find("sites") : nullptr;
  return sites != nullptr && !sites->items().empty();
}

// Returns true if a document has nothing but sites. With a site's token, the control plane adds the rest.
bool has_only_sites(const std::string& text) {
  const Result<config::YamlTree> document = config::parse_yaml_tree(text, "");
  return document && document->keys.size() == 1 && document->find("sites") != nullptr;
}

// Reads the configuration file, validates it and returns its text. Validation is done locally, so that error
// messages can include the file name. If `health_warning` is given, it receives the warning about a missing
// `health` block, which the control plane may add.
Result<std::string> checked_document(const CliOptions& options, ApiSession* session = nullptr,
                                     std::string* health_warning = nullptr) {
  Result<std::string> text = read_config_text(options.file);
  if (!text) return text;
  Result<config::FleetDocument> document =
      config::assemble_fleet_document(*text, file_display_name(options.file));
  if (!document && session != nullptr && has_only_sites(*text) && has_site_token(*session)) return text;
  if (!document) return Failure(document.error());
  for (const std::string& warning : document->warnings) {
    if (health_warning != nullptr && warning.find("without `health` a dead region") != std::string::npos)
      *health_warning = warning;
    else
      std::cerr << "meridian: " << warning << '\n';
  }
  if (session != nullptr) {
    if (const auto found = check_secrets_exist(*session, *document); !found) return Failure(found.error());
  }
  return std::move(document->text);
}

Result<std::string> request_body(const CliOptions& options, const std::string& document) {
  std::string body;
  wire::JsonWriter writer(body);
  writer.begin_object().key("document").string(document);
  if (!options.message.empty()) writer.key("message").string(options.message);
  if (options.error_budget)
    writer.key("error_budget_ppm")
        .number(static_cast<std::uint64_t>(std::llround(*options.error_budget * 1'000'000)));
  if (!options.stages.empty()) {
    writer.key("stages").begin_array();
    for (const std::string& text : options.stages) {
      const Result<wire::RolloutStage> stage = wire::parse_rollout_stage_option(text);
      if (!stage) return make_user_error("--stage " + text + ": " + stage.error().context);
      write(*stage, writer);
    }
    writer.end_array();
  }
  writer.end_object();
  return body;
}

// The changes that a configuration would make, and the request body that applies them.
struct PlannedChange {
  std::string body;
  wire::Json plan;
};
Result<PlannedChange> fetch_plan(ApiSession& session, const CliOptions& options) {
  std::string health_warning;
  const Result<std::string> document = checked_document(options, &session, &health_warning);
  if (!document) return Failure(document.error());
  Result<std::string> body = request_body(options, *document);
  if (!body) return Failure(body.error());
  Result<wire::Json> plan = session.request_json("POST", "/v1/config/plan", *body);
  if (!plan) return Failure(plan.error());
  if (!health_warning.empty() && plan->find("adds_health") == nullptr)
    std::cerr << "meridian: " << health_warning << '\n';
  if (const wire::Json* const warnings = plan->find("warnings")) {
    for (const wire::Json& warning : warnings->items())
      std::cerr << "meridian: warning: " << replace_control_chars(warning.text(), ' ') << '\n';
  }
  return PlannedChange{*std::move(body), *std::move(plan)};
}

Result<void> diff(ApiSession& session, const CliOptions& options) {
  const Result<PlannedChange> planned = fetch_plan(session, options);
  if (!planned) return Failure(planned.error());
  print(options.json ? planned->plan.to_text() + "\n" : format_config_plan(planned->plan));
  const wire::Json* const changes = planned->plan.find("changes");
  if (options.reports_drift && changes != nullptr && !changes->items().empty())
    return make_user_error(std::string(kDriftMessage));
  return {};
}

// Prompts the user for confirmation. Fails without a terminal.
Result<void> prompt_for_confirmation(const std::string& question) {
  if (::isatty(STDIN_FILENO) == 0 || ::isatty(STDOUT_FILENO) == 0)
    return make_user_error(
        "confirmation needs a terminal: give --yes, or see the changes with `meridian config diff`");
  print(question + " [y/N] ");
  std::string answer;
  std::getline(std::cin, answer);
  return answer == "y" || answer == "yes" ? Result<void>()
                                          : make_user_error("not confirmed; nothing was changed");
}

bool is_rollout_in_progress(const wire::Json& status, std::uint64_t version) {
  if (json_member_text(status, "state") == "rolling-out") return true;
  const wire::Json* const number = status.find("version");
  const wire::Json* const edges = status.find("edges");
  // Keep waiting if the node reports an older version: it may not have read the new version from the log yet.
  if (number == nullptr || number->number().value_or(0) < version) return true;
  if (json_member_text(status, "state") == "halted" || edges == nullptr) return false;
  for (const wire::Json& edge : edges->items()) {
    const wire::Json* const silent = edge.find("silent");
    const bool is_late = json_member_text(edge, "version") != json_member_text(edge, "wanted") &&
                         edge.find("refused") == nullptr && edge.find("drained") == nullptr &&
                         edge.find("stopping") == nullptr;
    if (is_late && silent != nullptr && !silent->as_bool()) return true;
  }
  return false;
}

// Returns the first undrained edge that has rejected its target configuration version, or "" if there is
// none.
std::string refusing_edge(const wire::Json& status) {
  const wire::Json* const edges = status.find("edges");
  if (edges == nullptr) return {};
  for (const wire::Json& edge : edges->items()) {
    const wire::Json* const refused = edge.find("refused");
    const std::string wanted = json_member_text(edge, "wanted");
    if (refused != nullptr && edge.find("drained") == nullptr &&
        json_member_text(*refused, "version") == wanted && json_member_text(edge, "version") != wanted)
      return json_member_text(edge, "name");
  }
  return {};
}

// Polls until every edge runs `version` or the rollout fails, and prints each status change.
Result<void> wait_for_rollout(ApiSession& session, const CliOptions& options, std::uint64_t version) {
  std::string said;
  for (;;) {
    const Result<wire::Json> status = session.request_json("GET", "/v1/rollout");
    if (!status && status.error().code == ErrorCode::kInvalid) return Failure(status.error());
    const bool is_late = session.is_past_deadline();
    if (status) {
      const std::string text = format_rollout_status(*status);
      const bool is_over = !is_rollout_in_progress(*status, version);
      const std::string lines = text.substr(0, text.find("\n\n"));
      if (!options.json && !is_over && lines != said) print(lines + "\n");
      said = lines;
      if (is_over || is_late) print(options.json ? status->to_text() + "\n" : text);
      if (is_over) {
        warn_of_silent_name_servers(session, "version", "it keeps its older sites and addresses");
        const std::string state = json_member_text(*status, "state");
        const bool is_it = json_member_text(*status, "version") == std::to_string(version);
        if (state == "halted")
          return make_user_error(
              "the roll-out is halted; `meridian config resume` resumes it, `meridian config rollback` "
              "restores the "
              "previous version");
        if (!is_it) return make_user_error("version " + std::to_string(version) + " was rolled back");
        if (const std::string edge = refusing_edge(*status); !edge.empty())
          return make_user_error(edge + " has refused version " + std::to_string(version) +
                                 ", and still runs an older one");
        return {};
      }
    }
    if (is_late) {
      return fail(kNotAppliedEverywhere, ErrorSource::kOperator,
                  "version " + std::to_string(version) +
                      " is in the log, but some edges have not reported in time that they run it; `meridian "
                      "config status` lists them");
    }
    session.sleep_ms(kRolloutPollMs);
  }
}

Result<void> finish(ApiSession& session, const CliOptions& options, const wire::Json& receipt) {
  const wire::Json* const version = receipt.find("version");
  if (version == nullptr)
    return make_user_error("the server's answer is not a receipt: the server may have another version");
  if (!options.json) print("version " + version->text() + " is in the log\n");
  if (options.wait) return wait_for_rollout(session, options, version->number().value_or(0));
  if (options.json) print(receipt.to_text() + "\n");
  return {};
}

// Posts a configuration change with an idempotency key. If-Match makes the server reject the change unless
// `newest` is still the latest version. So exactly the change that the user saw is applied.
Result<wire::Json> post_config_change(ApiSession& session, const CliOptions& options, const std::string& path,
                                      const std::string& body, const std::string& newest) {
  // Restart the timeout, to exclude the time spent at the confirmation prompt.
  session.set_timeout(options.rollout_timeout_ms);
  std::string fields;
  http::append_field(fields, "If-Match", "\"" + newest + "\"");
  return session.post_idempotent(path, body, options.key.empty() ? random_idempotency_key() : options.key,
                                 fields);
}

// Ends `config apply` for a document that equals the newest version. Scripts get that version's receipt.
Result<void> finish_unchanged(ApiSession& session, const CliOptions& options, std::uint64_t version) {
  if (Result<void> decided = refuse_if_config_is_held(session); !decided) return decided;
  const std::string number = std::to_string(version);
  if (!options.json) print("nothing changes: version " + number + " has this document\n");
  if (options.wait) return wait_for_rollout(session, options, version);
  if (!options.json) return {};
  auto stored = session.request_json("GET", "/v1/config/versions/" + number);
  if (!stored && has_site_token(session)) stored = session.request_json("GET", "/v1/config");
  if (!stored) return Failure(stored.error());
  print(R"({"version":)" + number + R"(,"seq":)" + json_member_text(*stored, "seq") +
        R"(,"repeated":true,"unchanged":true})" + "\n");
  return {};
}

// Waits briefly for a roll-out that lacks only the edges' reports, because it would make the next version
// fail.
void wait_for_ending_rollout(ApiSession& session) {
  constexpr std::int64_t kMaxWaitMs = 10'000;
  for (std::int64_t waited_ms = 0; waited_ms < kMaxWaitMs; waited_ms += kRolloutPollMs) {
    const Result<wire::Json> status = session.request_json("GET", "/v1/rollout");
    const wire::Json* const stages = status ? status->find("stages") : nullptr;
    if (stages == nullptr || json_member_text(*status, "state") != "rolling-out") return;
    for (const wire::Json& stage : stages->items()) {
      if (json_member_text(stage, "wait_ms") != "0") return;
    }
    session.sleep_ms(kRolloutPollMs);
  }
}

Result<void> apply(ApiSession& session, const CliOptions& options) {
  const Result<PlannedChange> planned = fetch_plan(session, options);
  if (!planned) return Failure(planned.error());
  const wire::Json* const next = planned->plan.find("version");
  const std::uint64_t version = next == nullptr ? 1 : next->number().value_or(1);
  // With an idempotency key, the control plane decides whether this is a repetition.
  const wire::Json* const unchanged = planned->plan.find("unchanged");
  if (unchanged != nullptr && unchanged->as_bool() && !options.applies_unchanged && options.key.empty())
    return finish_unchanged(session, options, version - 1);
  if (!options.json) print(format_config_plan(planned->plan) + "\n");
  if (!options.yes) {
    if (auto said = prompt_for_confirmation("Apply these changes?"); !said) return said;
  }
  wait_for_ending_rollout(session);
  const auto receipt =
      post_config_change(session, options, "/v1/config", planned->body, std::to_string(version - 1));
  if (!receipt) return Failure(receipt.error());
  return finish(session, options, *receipt);
}

Result<void> history(ApiSession& session, const CliOptions& options) {
  const auto answer = session.request_json("GET", "/v1/config/versions");
  if (!answer) return Failure(answer.error());
  if (options.json) {
    print(answer->to_text() + "\n");
    return {};
  }
  std::vector<std::vector<std::string>> rows = {{"VERSION", "TIME", "BY", "OUTCOME", "MESSAGE"}};
  if (const wire::Json* const all = answer->find("versions")) {
    for (const wire::Json& version : all->items()) {
      const wire::Json* const time = version.find("time_ms");
      const std::string restores = json_member_text(version, "restores");
      rows.push_back(
          {json_member_text(version, "version"),
           format_utc_time(static_cast<std::int64_t>(time == nullptr ? 0 : time->number().value_or(0))),
           json_member_text(version, "author"), json_member_text(version, "outcome"),
           (restores.empty() ? "" : "back to " + restores + ": ") + json_member_text(version, "message")});
    }
  }
  print(format_table(rows));
  return {};
}

Result<void> show(ApiSession& session, const CliOptions& options) {
  const auto answer = session.request_json(
      "GET", options.version ? "/v1/config/versions/" + std::to_string(*options.version) : "/v1/config");
  if (!answer) return Failure(answer.error());
  if (!options.version) warn_of_restored_log(session);
  print(options.json ? answer->to_text() + "\n" : json_member_text(*answer, "document"));
  return {};
}

std::string rollback_body(const CliOptions& options, const std::string& to) {
  std::string body;
  wire::JsonWriter writer(body);
  writer.begin_object();
  if (!to.empty()) writer.key("to").raw_json(to);
  writer.key("message").string(options.message).end_object();
  return body;
}

Result<void> rollback(ApiSession& session, const CliOptions& options) {
  const std::string path = "/v1/config/rollback";
  const std::string named = options.version ? std::to_string(*options.version) : "";
  if (!options.key.empty()) {
    // Check whether an earlier rollback with this idempotency key succeeded but its response was lost. The
    // server checks the key before If-Match, so it returns that earlier result if there is one. If there is
    // none, this request changes nothing, because If-Match "0" matches no existing version.
    const auto earlier = post_config_change(session, options, path, rollback_body(options, named), "0");
    if (earlier) return finish(session, options, *earlier);
    if (earlier.error().code != ErrorCode::kInvalid) return Failure(earlier.error());
  }
  const auto answer = session.request_json("GET", "/v1/config/versions");
  if (!answer) return Failure(answer.error());
  const wire::Json* const all = answer->find("versions");
  if (all == nullptr || all->items().empty())
    return make_user_error(
        "the fleet has no configuration yet; `meridian config apply` makes the first version");
  const wire::Json& newest = all->items().back();
  const std::string number = json_member_text(newest, "version");
  const std::string restores = json_member_text(newest, "restores");
  // Refuse to undo a rollback unless a version is given, because a second rollback is rarely intended.
  if (!options.version && !restores.empty())
    return make_user_error("version " + number + " is already a rollback to version " + restores +
                           ", made by " + json_member_text(newest, "author") +
                           "; name the version to restore with --to");
  const std::string to = options.version ? named : json_member_text(*answer, "before");
  if (to.empty()) return make_user_error("there is no earlier version to restore");
  if (!options.yes) {
    const std::string question = "Replace version " + number + " by version " + to + " on all edges at once?";
    if (auto said = prompt_for_confirmation(question); !said) return said;
  }
  const auto receipt = post_config_change(session, options, path, rollback_body(options, to), number);
  if (!receipt) return Failure(receipt.error());
  return finish(session, options, *receipt);
}

Result<void> status(ApiSession& session, const CliOptions& options) {
  const auto answer = session.request_json("GET", "/v1/rollout");
  if (!answer) return Failure(answer.error());
  const wire::Json* const version = answer->find("version");
  if (options.wait)
    return wait_for_rollout(session, options, version == nullptr ? 0 : version->number().value_or(0));
  print(options.json ? answer->to_text() + "\n" : format_rollout_status(*answer));
  return {};
}

Result<void> step(ApiSession& session, const CliOptions& options, const std::string& name) {
  const auto receipt = session.request_json("POST", "/v1/rollout/" + name, "{}");
  if (!receipt) return Failure(receipt.error());
  print(options.json     ? receipt->to_text() + "\n"
        : name == "halt" ? "the roll-out is halted\n"
                         : "the roll-out is resumed\n");
  return {};
}

}  // namespace

bool is_config_drift(const Error& error) { return error.context == kDriftMessage; }

Result<void> run_config_check(const CliOptions& options) {
  const Result<std::string> document = checked_document(options);
  if (!document) return Failure(document.error());
  const Result<config::FleetConfig> fleet = parse_fleet_config(*document, options.file);
  if (!fleet) return Failure(fleet.error());
  if (auto checked = check_geo_data(*fleet, options.databases); !checked) return checked;
  print(options.file + " is valid\n");
  return {};
}

Result<void> run_config_command(ApiSession& session, const CliOptions& options) {
  session.set_timeout(options.rollout_timeout_ms);
  switch (options.command) {
    case CliOptions::Command::kConfigDiff:
      return diff(session, options);
    case CliOptions::Command::kConfigApply:
      return apply(session, options);
    case CliOptions::Command::kConfigHistory:
      return history(session, options);
    case CliOptions::Command::kConfigShow:
      return show(session, options);
    case CliOptions::Command::kConfigRollback:
      return rollback(session, options);
    case CliOptions::Command::kConfigHalt:
      return step(session, options, "halt");
    case CliOptions::Command::kConfigResume:
      return step(session, options, "resume");
    default:
      return status(session, options);
  }
}

}  // namespace meridian::cli
