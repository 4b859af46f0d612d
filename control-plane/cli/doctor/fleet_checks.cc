#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

#include "control-plane/cli/doctor/clocks.h"
#include "control-plane/cli/doctor/edge_status.h"
#include "control-plane/cli/doctor/fleet.h"

namespace meridian::doctor {
namespace {

constexpr double kDayS = 86'400;

// One sample of a Prometheus metric, with its raw label text, such as {what="edge"}.
struct Sample {
  std::string labels;
  double value = 0;
};
std::vector<Sample> parse_metric_samples(std::string_view text, std::string_view metric) {
  std::vector<Sample> found;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    const std::size_t space = line.rfind(' ');
    if (!line.starts_with(metric) || line.size() <= metric.size() || line[metric.size()] != '{') continue;
    Sample sample{std::string(line.substr(metric.size(), space - metric.size())), 0};
    const std::string_view value = line.substr(space + 1);
    if (std::from_chars(value.data(), value.data() + value.size(), sample.value).ec == std::errc())
      found.push_back(std::move(sample));
  }
  return found;
}

// Returns a label's value from raw label text. Assumes that the label occurs once and its value contains no
// quotes.
std::string label_in(const std::string& labels, const std::string& name) {
  const std::size_t at = labels.find(name + "=\"");
  if (at == std::string::npos) return {};
  const std::size_t begin = at + name.size() + 2;
  return labels.substr(begin, labels.find('"', begin) - begin);
}

void check_nodes(const FleetStatus& fleet, DiagnosticFindings& to) {
  const bool has_good = std::any_of(fleet.nodes.begin(), fleet.nodes.end(),
                                    [](const ControlNodeStatus& node) { return node.ready.is_ok(); });
  for (const ControlNodeStatus& node : fleet.nodes) {
    if (node.ready.is_ok()) continue;
    const std::string why =
        node.ready.error.empty() ? node.ready.body.substr(0, node.ready.body.find('\n')) : node.ready.error;
    const std::string what = "the control node " + node.url + " takes no commands: " + why;
    const std::string next = "Read the node's messages: `journalctl -u meridian-control`.";
    if (has_good)
      to.add_warning(what, "The other nodes take its place.", next);
    else
      to.add_error(what, "Purges and other changes fail. Edges keep serving.", next);
  }
}

void check_login(const FleetStatus& fleet, DiagnosticFindings& to) {
  if (fleet.api_error.empty()) return;
  to.add_error("the control plane does not answer this login: " + fleet.api_error,
               "The edges cannot be checked.", "Log in again with `meridian login`.");
}

// Returns the names of the edges in `region` that an older control node lists as silent or late.
std::string troubled_edge_names(const wire::Json& overview, const std::string& region,
                                std::string_view state) {
  std::vector<std::string> names;
  const wire::Json* const troubled = overview.find("troubled");
  for (std::size_t i = 0; troubled != nullptr && i < troubled->items().size(); ++i) {
    const wire::Json& edge = troubled->items()[i];
    if (json_member_text(edge, "region") == region && json_member_text(edge, "state") == state)
      names.push_back(json_member_text(edge, "edge"));
  }
  return join_first_few_names(names);
}

bool has_refused_version(const FleetStatus& fleet) {
  return std::any_of(fleet.edges.begin(), fleet.edges.end(), [](const FleetEdgeStatus& edge) {
    const wire::Json* const report = edge.record.find("report");
    const wire::Json* const config = report == nullptr ? nullptr : report->find("config");
    return config != nullptr && config->find("refused") != nullptr;
  });
}

// Reports the control node's list of problems.
void check_problems(const FleetStatus& fleet, DiagnosticFindings& to) {
  if (fleet.overview.find("findings") == nullptr) return;
  to.set_missing_evidence(fleet.problems ? json_member_text(*fleet.problems, "why")
                                         : "The control node runs a release that has no outside checks.");
  for (ListedProblem& problem : fleet.problems ? read_listed_problems(*fleet.problems, "problems")
                                               : read_listed_problems(fleet.overview, "findings")) {
    // check_configuration() names the cause.
    if (problem.is(wire::ProblemKind::kRolloutHalted) && has_refused_version(fleet)) continue;
    const bool is_late = problem.is(wire::ProblemKind::kEdgesLate);
    if (!fleet.problems && (is_late || problem.is(wire::ProblemKind::kEdgesUnreachable)))
      problem.where = troubled_edge_names(fleet.overview, problem.subject, is_late ? "late" : "unreachable");
    to.add_problem(std::move(problem));
  }
}

void check_configuration(const FleetStatus& fleet, DiagnosticFindings& to) {
  std::map<std::string, std::vector<std::string>> by_reason;
  for (const FleetEdgeStatus& edge : fleet.edges) {
    const wire::Json* const report = edge.record.find("report");
    const wire::Json* const config = report == nullptr ? nullptr : report->find("config");
    const wire::Json* const refused = config == nullptr ? nullptr : config->find("refused");
    if (refused != nullptr)
      by_reason["version " + json_member_text(*refused, "version") + ": " + json_member_text(*refused, "why")]
          .push_back(edge.name);
  }
  for (const auto& [reason, edges] : by_reason)
    to.add_error(join_first_few_names(edges) + (edges.size() == 1 ? " refuses " : " refuse ") + reason,
                 "The previous version stays in force there.",
                 "Correct the document or the edge's machine, then run `meridian config apply`.");
}

void check_versions(const FleetStatus& fleet, DiagnosticFindings& to) {
  std::map<std::string, std::vector<std::string>> by_version;
  for (const ControlNodeStatus& node : fleet.nodes) {
    for (const Sample& info : parse_metric_samples(node.metrics.body, "meridian_build_info"))
      by_version[label_in(info.labels, "version")].push_back(node.url);
  }
  for (const FleetEdgeStatus& edge : fleet.edges) {
    const wire::Json* const report = edge.record.find("report");
    const std::string version = report == nullptr ? std::string() : json_member_text(*report, "version");
    if (!version.empty()) by_version[version].push_back(edge.name);
  }
  if (by_version.size() < 2) return;
  std::string what = "several releases run at once:";
  for (const auto& [version, names] : by_version) what += "\n" + version + ": " + join_first_few_names(names);
  to.add_warning(what, "This is normal during an upgrade. Features of the newest release may be refused.",
                 "Upgrade the others.");
}

// The catalogue does not know the clocks of the other control nodes and of older edges.
void check_clocks(const FleetStatus& fleet, DiagnosticFindings& to) {
  std::vector<ClockReading> clocks;
  for (const ControlNodeStatus& node : fleet.nodes) {
    if (node.ready.clock_offset) clocks.push_back({node.url, *node.ready.clock_offset});
  }
  for (const FleetEdgeStatus& edge : fleet.edges) {
    if (edge.clock_offset) clocks.push_back({edge.name, *edge.clock_offset});
  }
  report_clock_skew(clocks, to);
}

// Reports certificates that expire soon, from the control nodes' metrics. The threshold is 3 days, as in the
// alert MeridianClusterCertificateEnds. The CA certificate's threshold is 30 days, the longest default
// lifetime of the certificates that it signs.
void check_certificates(const FleetStatus& fleet, DiagnosticFindings& to) {
  std::map<std::string, double> left_s;
  for (const ControlNodeStatus& node : fleet.nodes) {
    for (const Sample& left :
         parse_metric_samples(node.metrics.body, "meridian_control_certificate_left_seconds")) {
      const std::string what = label_in(left.labels, "what");
      // Describe the certificate. Name the control node only for its own certificates; edge and CA
      // certificates belong to the whole cluster.
      const std::string name = what == "edge"        ? "of an edge"
                               : what == "authority" ? "of the cluster's authority"
                                                     : "`" + what + "` of " + node.url;
      const double threshold_s = (what == "authority" ? 30 : 3) * kDayS;
      if (left.value < threshold_s) left_s.emplace(name, left.value);
    }
  }
  for (const auto& [name, left] : left_s) {
    const std::string what =
        "the certificate " + name +
        (left <= 0 ? " has expired" : " expires in " + std::to_string(static_cast<int>(left / 3600)) + " h");
    const std::string next = "See docs/runbooks/fleet.md#meridianclustercertificateends.";
    if (left <= 0)
      to.add_error(what, "Connections that need it fail.", next);
    else
      to.add_warning(what, "Once the certificate has expired, connections that need it fail.", next);
  }
}

void check_public_metrics(const FleetStatus& fleet, DiagnosticFindings& to) {
  std::vector<std::string> urls;
  for (const ControlNodeStatus& node : fleet.nodes) {
    if (node.has_public_metrics) urls.push_back(node.url);
  }
  if (urls.empty() || !fleet.has_site_tokens) return;
  to.add_warning(
      "/metrics needs no token at " + join_first_few_names(urls),
      "The owner of one site can read the names and problems of all sites.",
      "Give Prometheus a viewer's token, then set `strict_access: true` in each node's file and restart it.");
}

// Reports the problems in each edge's own /readyz status.
void check_edge_statuses(const FleetStatus& fleet, DiagnosticFindings& to) {
  for (const FleetEdgeStatus& edge : fleet.edges) {
    to.set_current_check("edge-status", edge.name);
    const std::string state = json_member_text(edge.record, "state");
    // Skip edges that are not expected to respond.
    if (state == "not-joined" || state == "unreachable") continue;
    if (!edge.status) {
      to.add_inconclusive("the edge cannot be asked from here: " + edge.status_error +
                          "; run `meridian doctor` on its machine");
      continue;
    }
    report_pending_restart(*edge.status, to);
    report_edge_internal_problems(*edge.status, to);
    report_cert_dns_origin_problems(*edge.status, to);
  }
}

constexpr FleetDiagnosticCheck kFleetChecks[] = {
    {"nodes", check_nodes},
    {"login", check_login},
    {"problems", check_problems},
    {"configuration", check_configuration},
    {"versions", check_versions},
    {"clocks", check_clocks},
    {"public-metrics", check_public_metrics},
    {"certificates", check_certificates},
    {"edge-status", check_edge_statuses},
};

}  // namespace

std::span<const FleetDiagnosticCheck> fleet_checks() { return kFleetChecks; }

}  // namespace meridian::doctor
