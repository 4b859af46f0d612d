#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "control-plane/api/routes.h"
#include "control-plane/api/server/api_call.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/log/membership.h"
#include "control-plane/log/tokens.h"

namespace meridian::control {

// An edge, authenticated by a certificate from the cluster CA.
struct EdgePrincipal {
  std::string name;
  std::string serial;
  std::int64_t until_ms = 0;
  // If set, a certificate that the log lacks is accepted while this returns true.
  std::function<bool()> is_vouched_for = nullptr;
};
// Returns true if the edge is a cluster member and its certificate is accepted and not expired.
bool is_edge_authorized(const EdgePrincipal& edge, const Membership& members, std::int64_t wall_ms);
// Returns a message that explains why the edge is rejected and what an operator can do.
std::string edge_rejection_message(const EdgePrincipal& edge, const Membership& members);

// An authenticated and authorized API call.
struct ApiRequest {
  std::shared_ptr<ApiCall> call;
  ApiToken token;                     // the caller's token; for an edge, a synthetic token with its name
  std::optional<EdgePrincipal> edge;  // set if the caller authenticated with a certificate
  std::string query;
  std::string id;                     // the {id} segment of the request path
  std::int64_t session_until_ms = 0;  // expiry of the browser session; 0 if the caller sent a bearer token

  void respond(const ApiResponse& answer) const { call->respond(answer); }
};

// Returns the token with its role capped at operator, for use in a browser session. A stolen session thus
// cannot create a token that outlives it.
ApiToken limit_token_to_operator_role(ApiToken token);

// Builds a log command on behalf of the caller. The log rejects it if the caller's token or certificate has
// been revoked.
LogCommand make_log_command_for_caller(const ApiRequest& request, std::string kind, std::string payload);

// A callback that builds the error response for a command that the cluster log rejected. It returns nullopt
// if the given cluster state does not explain the rejection.
//
// respond_to_failed_command() refreshes the log before it runs the callback, because the cause may be a log
// entry that this node has not read yet.
using RejectionExplainer = std::function<std::optional<ApiResponse>(const ClusterState&)>;
void respond_to_failed_command(ClusterLog& log, const ApiRequest& request, const Error& error,
                               const RejectionExplainer& refusal);

// Handles the API routes of one group. Runs on the log's event loop.
class RouteHandler {
 public:
  // Handles a request; the response may be sent asynchronously.
  virtual void handle(RouteId route, const ApiRequest& request) = 0;
  // Called when this node begins to shut down.
  virtual void begin_drain() {}

 protected:
  ~RouteHandler() = default;
};
// Handlers indexed by route group; nullptr if this node does not serve that group.
using RouteHandlerTable = std::array<RouteHandler*, kRouteGroups>;

}  // namespace meridian::control
