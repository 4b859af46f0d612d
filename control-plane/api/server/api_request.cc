#include "control-plane/api/server/api_request.h"

#include <algorithm>
#include <utility>

namespace meridian::control {

bool is_edge_authorized(const EdgePrincipal& edge, const Membership& members, std::int64_t wall_ms) {
  const EdgeRecord* const known = members.find_edge(edge.name);
  const bool is_logged = known != nullptr && known->has_certificate_serial(edge.serial);
  return edge.until_ms > wall_ms && (is_logged || (edge.is_vouched_for && edge.is_vouched_for()));
}

std::string edge_rejection_message(const EdgePrincipal& edge, const Membership& members) {
  const EdgeRecord* const known = members.find_edge(edge.name);
  if (known == nullptr) {
    return "Edge " + edge.name + " was removed from the cluster. To use it again, run `meridian edge add " +
           edge.name + "` and put the new token into the edge's file control.join_token.";
  }
  const std::string what =
      known->has_certificate_serial(edge.serial) ? " has expired" : " was revoked or replaced";
  return "The certificate of edge " + edge.name + what + ". Run `meridian edge token " + edge.name +
         "` and put the new token into the edge's file control.join_token.";
}

ApiToken limit_token_to_operator_role(ApiToken token) {
  token.role = std::min(token.role, TokenRole::kOperator);
  return token;
}

LogCommand make_log_command_for_caller(const ApiRequest& request, std::string kind, std::string payload) {
  LogCommand command;
  command.kind = std::move(kind);
  command.payload = std::move(payload);
  command.author = request.token.name;
  command.from = request.call->peer_ip();
  if (request.edge) {
    command.edge = request.edge->name;
    command.serial = request.edge->serial;
  } else {
    command.token = request.token.id;
  }
  return command;
}

void respond_to_failed_command(ClusterLog& log, const ApiRequest& request, const Error& error,
                               const RejectionExplainer& refusal) {
  if (error.code != ErrorCode::kInvalid) return request.respond(response_for_error(error));
  log.poll_for_new_entries([&log, request, error, refusal] {
    // Respond with "unavailable" if the refresh failed, because this node's state may be out of date.
    if (!log.is_up_to_date())
      return request.respond(response_for_error({ErrorCode::kUnavailable, ErrorSource::kOperator, true, ""}));
    const std::optional<ApiResponse> why = refusal(*log.state());
    request.respond(why ? *why : response_for_error(error));
  });
}

}  // namespace meridian::control
