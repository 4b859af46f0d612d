#include "control-plane/cli/doctor/edge_status.h"

namespace meridian::doctor {
namespace {

// Returns the items of the array member `name`, or the member itself if it is an object.
std::vector<const wire::Json*> section_items(const wire::Json& status, std::string_view name) {
  std::vector<const wire::Json*> parts;
  const wire::Json* const value = status.find(name);
  if (value == nullptr) return parts;
  if (value->is_kind(wire::Json::Kind::kObject)) return {value};
  for (const wire::Json& each : value->items()) parts.push_back(&each);
  return parts;
}

struct StatusProblemRule {
  std::string_view part;    // section of the status JSON, such as "geo"
  std::string_view member;  // JSON member that holds the error message, if there is an error
  std::string_view name;    // JSON member that names the affected item; "" if the section has only one item
  std::string_view kind;    // noun for messages, such as "the database file"
  std::string_view means;
  std::string_view next;
};

constexpr std::string_view kSeeTiers =
    "Run `journalctl -u meridian-edge` on the edge's machine to see when this began.";

constexpr StatusProblemRule kEdgeProblemRules[] = {
    {"tiers", "trouble", "tier", "the tier", "The edge serves without a part of this tier.", kSeeTiers},
    {"geo", "trouble", "file", "the database file", "The edge uses the data that it read before, if any.",
     "Correct the file, or fetch it again: `meridian geo fetch`."},
    {"announce", "trouble", "", "the announcement of addresses", "Routers send clients to other edges.",
     "Run `birdc show protocols` on the edge's machine; see \"Monitoring\" in docs/operate/bgp.md."},
    {"control", "trouble", "", "the journal of the control plane", "Purges may be forgotten at a restart.",
     "Look at the disk of `control.data`."},
};
constexpr StatusProblemRule kMachineProblemRules[] = {
    {"certificates", "warning", "", "", "Once the certificate has expired, connections that rely on it fail.",
     "Renew it, then run `systemctl reload meridian-edge` there."},
    {"names", "trouble", "name", "the name",
     "The edge uses the last known addresses for a while. Without any, its requests to this server fail.",
     "Look at the name server: `dig NAME` on the edge's machine."},
    {"origins_down", "trouble", "url", "the origin",
     "The site's other origins take the requests. Without any, clients get errors.",
     "Start the server, or make it reachable."},
};

void report_matching(const wire::Json& status, const StatusProblemRule& kind, DiagnosticFindings& to) {
  for (const wire::Json* const part : section_items(status, kind.part)) {
    const std::string trouble = json_member_text(*part, kind.member);
    if (trouble.empty()) continue;
    std::string what(kind.kind);
    if (!kind.name.empty()) what.append(" ").append(json_member_text(*part, kind.name));
    what.append(what.empty() ? "" : ": ").append(trouble);
    // A negative `left_s` means that the certificate has expired.
    const bool has_expired = json_member_text(*part, "left_s").starts_with('-');
    if (has_expired)
      to.add_error(what, std::string(kind.means), std::string(kind.next));
    else
      to.add_warning(what, std::string(kind.means), std::string(kind.next));
  }
}

}  // namespace

std::string json_member_text(const wire::Json& json, std::string_view name) {
  const wire::Json* const value = json.find(name);
  return value == nullptr ? std::string() : value->text();
}

void report_pending_restart(const wire::Json& status, DiagnosticFindings& to) {
  const wire::Json* const waits = status.find("waits_for_restart");
  if (waits == nullptr)
    return to.add_inconclusive("this release of the edge does not report which changes need a restart");
  std::string keys;
  for (const wire::Json& key : waits->items())
    keys.append(keys.empty() ? "`" : ", `").append(key.text()).append("`");
  if (keys.empty()) return;
  to.add_warning(
      "the change of " + keys + " waits for a restart of the edge", "The edge works with the old values.",
      "Run `systemctl restart meridian-edge` at a quiet time, or send the edge SIGUSR2: then no request "
      "is lost.");
}

void report_edge_internal_problems(const wire::Json& status, DiagnosticFindings& to) {
  for (const StatusProblemRule& each : kEdgeProblemRules) report_matching(status, each, to);
  for (const wire::Json* const tier : section_items(status, "tiers")) {
    const std::string state = json_member_text(*tier, "state");
    if (state.empty() || state == "ok" || state == "recovering") continue;
    to.add_warning("the tier " + json_member_text(*tier, "tier") + " is " + state,
                   "The edge serves without this tier, or writes nothing to it.", std::string(kSeeTiers));
  }
}

void report_cert_dns_origin_problems(const wire::Json& status, DiagnosticFindings& to) {
  for (const StatusProblemRule& each : kMachineProblemRules) report_matching(status, each, to);
}

}  // namespace meridian::doctor
