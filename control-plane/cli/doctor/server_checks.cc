#include <algorithm>
#include <set>

#include "control-plane/cli/doctor/clocks.h"
#include "control-plane/cli/doctor/file_checks.h"

// Reachability checks for the servers named in a configuration.
namespace meridian::doctor {
namespace {

struct ServerMessages {
  std::string_view kind;
  std::string_view all_gone;   // consequence if no server of this kind responds
  std::string_view some_gone;  // describes the impact of a failed server if others of its kind still respond
  std::string_view next;
};

// Returns why the server is unusable, or "" if it works. A connect-only probe has no HTTP status.
std::string server_error(const ConfiguredServer& server) {
  if (!server.response.error.empty()) return server.response.error;
  if (server.probe.target.empty() || server.response.status == 200) return {};
  std::string said =
      server.response.body.substr(0, std::min<std::size_t>(server.response.body.find('\n'), 200));
  return "the server answers " + std::to_string(server.response.status) + (said.empty() ? "" : ": " + said);
}

// Reports each unusable server whose role is `server_role`. The severity is a warning if there is a working
// alternative, and an error otherwise:
// - For an origin, every site that uses it must have another working origin.
// - For any other server, another server with the same role must work.
void report_unusable(const DiagnosticContext& subject, ServerRole server_role, const ServerMessages& words,
                     DiagnosticFindings& to) {
  // Names of the sites that have a working origin. Servers other than origins have no sites; for them, the
  // set contains "" if at least one works.
  std::set<std::string> served = {};
  for (const ConfiguredServer& server : subject.servers) {
    if (server.role != server_role || !server_error(server).empty()) continue;
    served.insert(server.sites.begin(), server.sites.end());
    if (server.sites.empty()) served.insert("");
  }
  for (const ConfiguredServer& server : subject.servers) {
    const std::string trouble = server.role == server_role ? server_error(server) : std::string();
    if (trouble.empty()) continue;
    const bool has_others = server.sites.empty()
                                ? served.contains("")
                                : std::all_of(server.sites.begin(), server.sites.end(),
                                              [&](const std::string& site) { return served.contains(site); });
    const std::string what = std::string(words.kind) + " " + server.name +
                             (server.sites.empty() ? "" : " of " + join_first_few_names(server.sites)) +
                             " cannot be used: " + trouble;
    if (has_others)
      to.add_warning(what, std::string(words.some_gone), std::string(words.next));
    else
      to.add_error(what, std::string(words.all_gone), std::string(words.next));
  }
}

}  // namespace

void check_origin_reachability(const DiagnosticContext& subject, DiagnosticFindings& to) {
  report_unusable(
      subject, ServerRole::kOrigin,
      {"the origin", "The edge serves stored responses. All other requests get 502 or 504.",
       "The other origins take its requests.", "Start the server, make it reachable, or correct `origins`."},
      to);
}

void check_control_node_reachability(const DiagnosticContext& subject, DiagnosticFindings& to) {
  report_unusable(subject, ServerRole::kControl,
                  {"the control node",
                   "This program gets no purges and no new configuration. Requests are still answered.",
                   "The other nodes take its place.",
                   "Start meridian-control there, make it reachable, or correct `control.servers`."},
                  to);
}

void check_memcached_reachability(const DiagnosticContext& subject, DiagnosticFindings& to) {
  report_unusable(
      subject, ServerRole::kMemcached,
      {"the memcached server", "The edge serves without this tier: more requests go to the origin.",
       "The responses that belong on this server come from elsewhere, mostly from the origin.",
       "Start memcached there, make it reachable, or correct `cache.memcached.servers`."},
      to);
}

void check_peer_reachability(const DiagnosticContext& subject, DiagnosticFindings& to) {
  report_unusable(
      subject, ServerRole::kPeer,
      {"the edge", "This edge shares its cache with no other edge: more requests go to the origin.",
       "The responses that belong to that edge come from the origin.",
       "Start the edge, make it reachable, or correct `peers.members` and `regions`."},
      to);
}

void check_etcd_reachability(const DiagnosticContext& subject, DiagnosticFindings& to) {
  report_unusable(subject, ServerRole::kEtcd,
                  {"the etcd server", "Purges and other changes of the fleet fail. Edges keep serving.",
                   "While most servers of etcd answer, everything works.",
                   "Start etcd there, make it reachable, or correct `etcd.endpoints`."},
                  to);
}

void check_http3_listeners(const DiagnosticContext& subject, DiagnosticFindings& to) {
  for (const ConfiguredServer& server : subject.servers) {
    if (server.role != ServerRole::kHttp3Listener || server.response.error.empty()) continue;
    to.add_warning("the listener " + server.name +
                       " has `tls.http3`, but does not answer by UDP: " + server.response.error,
                   "Clients use TCP, some of them after a delay.",
                   "If the key is new, reload the edge. Otherwise check that no other program has the UDP "
                   "port, and that this machine's firewall allows it.");
  }
}

void check_clock_skew(const DiagnosticContext& subject, DiagnosticFindings& to) {
  std::vector<ClockReading> clocks = {{"this machine", {0, 0}}};
  for (const ConfiguredServer& server : subject.servers) {
    if (server.role == ServerRole::kControl && server.response.clock_offset)
      clocks.push_back({server.name, *server.response.clock_offset});
  }
  report_clock_skew(clocks, to);
}

}  // namespace meridian::doctor
