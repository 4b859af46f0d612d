#include "control-plane/cli/monitoring/status_command.h"

#include <unistd.h>

#include <cstdlib>
#include <string>
#include <utility>

#include "control-plane/cli/client/api_session.h"
#include "control-plane/cli/monitoring/status_view.h"
#include "control-plane/cli/output/output.h"
#include "control-plane/cli/steering/fleet_map.h"

namespace meridian::cli {
namespace {

constexpr int kExitProblems = 8;
constexpr int kExitStatusUnknown = 9;
// Total timeout for the requests, in case a node hangs.
constexpr std::int64_t kStatusTimeoutMs = 15'000;

// Makes an answer of GET /v1/problems from the overview of a node whose release lacks that route.
Result<wire::Json> problems_of_older_node(const wire::Json& overview) {
  const wire::Json* const findings = overview.find("findings");
  const bool has_findings = findings != nullptr && !findings->items().empty();
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object().key("now_ms").raw_json(json_member_text(overview, "now_ms"));
  writer.key("status").string(has_findings ? "problems" : "unknown");
  if (!has_findings) writer.key("why").string("The control node runs a release that has no outside checks.");
  writer.key("problems").raw_json(has_findings ? findings->to_text() : "[]").end_object();
  return wire::Json::parse(text);
}

// Gives the status of an edge without a control plane the form of GET /v1/problems.
Result<StatusAnswers> fetch_local_answers(ApiSession& session, const std::string& site) {
  auto edge = session.request_json("GET", "/v1/status?site=" + url_encode(site));
  if (!edge) return Failure(edge.error());
  const wire::Json* const details = edge->find("details");
  const wire::Json* const list = details != nullptr ? details->find("problems") : nullptr;
  if (list == nullptr) return make_user_error("the answer is not the status of an edge");
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object()
      .key("now_ms")
      .integer(json_member_time_ms(*edge, "now_ms"))
      .key("problems")
      .begin_array();
  bool has_problems = false;
  for (const wire::Json& problem : list->items()) {
    const std::string affected = json_member_text(problem, "site");
    if (!site.empty() && !affected.empty() && affected != site) continue;
    has_problems = has_problems || json_member_text(problem, "severity") != "notice";
    writer.raw_json(problem.to_text());
  }
  const bool is_draining = json_member_text(*edge, "state") == "draining";
  writer.end_array().key("status").string(has_problems ? "problems" : is_draining ? "unknown" : "ok");
  if (is_draining) writer.key("why").string("The edge is shutting down.");
  writer.end_object();
  auto problems = wire::Json::parse(text);
  if (!problems) return Failure(problems.error());
  return StatusAnswers{.site = site, .problems = *std::move(problems), .local_edge = *std::move(edge)};
}

Result<StatusAnswers> fetch_status_answers(const CliOptions& options) {
  const auto session = open_api_session(options);
  if (!session) return Failure(session.error());
  (*session)->set_timeout(kStatusTimeoutMs);
  if ((*session)->is_local()) return fetch_local_answers(**session, options.site);
  auto overview = (*session)->request_json("GET", "/v1/overview");
  if (!overview) return Failure(overview.error());
  add_listed_nodes_to_login(**session,
                            options.login_file.empty() ? default_login_path() : options.login_file);
  const std::string query = options.site.empty() ? "" : "?site=" + url_encode(options.site);
  auto problems = overview->find("status") == nullptr
                      ? problems_of_older_node(*overview)
                      : (*session)->request_json("GET", "/v1/problems" + query);
  if (!problems) return Failure(problems.error());
  StatusAnswers answers{options.site, *std::move(problems), *std::move(overview)};
  if (options.site.empty()) return answers;
  const auto traffic = (*session)->request_json("GET", "/v1/traffic");
  if (!traffic) return Failure(traffic.error());
  const wire::Json* const sites = traffic->find("sites");
  for (std::size_t i = 0; sites != nullptr && i < sites->items().size(); ++i) {
    if (json_member_text(sites->items()[i], "site") == options.site) answers.site_traffic = sites->items()[i];
  }
  return answers;
}

std::string status_as_json(const StatusAnswers& answers) {
  std::string text;
  wire::JsonWriter writer(text);
  writer.begin_object();
  for (std::size_t i = 0; i < answers.problems.member_names().size(); ++i)
    writer.key(answers.problems.member_names()[i]).raw_json(answers.problems.items()[i].to_text());
  if (const wire::Json* const regions = answers.overview.find("regions"))
    writer.key("regions").raw_json(regions->to_text());
  if (answers.local_edge) writer.key("edge").raw_json(answers.local_edge->to_text());
  if (!answers.site.empty()) writer.key("traffic").raw_json(answers.site_traffic.to_text());
  writer.end_object();
  return text + "\n";
}

bool is_evidence_imminent(const StatusAnswers& answers) {
  const std::string why = json_member_text(answers.problems, "why");
  return why.starts_with("The control node has just started") ||
         why.starts_with("Most outside checks have no result yet");
}

// See https://no-color.org.
bool is_colour_wanted() {
  const char* const no_colour = std::getenv("NO_COLOR");
  const char* const terminal = std::getenv("TERM");
  return ::isatty(STDOUT_FILENO) == 1 && (no_colour == nullptr || *no_colour == '\0') &&
         terminal != nullptr && std::string_view(terminal) != "dumb";
}

}  // namespace

Result<int> show_fleet_status(const CliOptions& options) {
  Result<StatusAnswers> answers = fetch_status_answers(options);
  // After a restart of a node or an edge, the first reports and checks take a second or two.
  constexpr useconds_t kPauseUs = 250'000;
  for (int tries = 0; tries < 12 && answers && is_evidence_imminent(*answers); ++tries) {
    ::usleep(kPauseUs);
    answers = fetch_status_answers(options);
  }
  if (!answers) return Failure(answers.error());
  print(options.json ? status_as_json(*answers) : format_fleet_status(*answers, is_colour_wanted()));
  if (const Result<void> written = check_stdout_errors(); !written) return Failure(written.error());
  const std::string status = json_member_text(answers->problems, "status");
  return status == "ok" ? 0 : status == "problems" ? kExitProblems : kExitStatusUnknown;
}

}  // namespace meridian::cli
