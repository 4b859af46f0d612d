#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "control-plane/api/api_call.h"
#include "control-plane/api/routes.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/log/membership.h"
#include "control-plane/log/tokens.h"

namespace meridian::control {

// An edge, identified by a certificate of the cluster's authority.
struct EdgePrincipal {
  std::string name;
  std::string serial;
  std::int64_t until_ms = 0;
};
// Whether the cluster has this edge and accepts its certificate, which has not expired.
bool is_edge_authorized(const EdgePrincipal& edge, const Membership& members, std::int64_t wall_ms);
// The reason why the edge is not admitted, and what an operator can do.
std::string edge_rejection_message(const EdgePrincipal& edge, const Membership& members);

// A call whose caller is known and may use the route.
struct ApiRequest {
  std::shared_ptr<ApiCall> call;
  ApiToken token;                     // for an edge: one made up in its name
  std::optional<EdgePrincipal> edge;  // for a caller with a certificate in place of a token
  std::string query;
  std::string id;                     // the {id} of the path
  std::int64_t session_until_ms = 0;  // for a browser that has signed in; 0: the caller has sent its token

  void respond(const ApiResponse& answer) const { call->respond(answer); }
};

// The rights of a token in a browser that has signed in with it: no more than an operator's. So a stolen
// session cannot make a token that outlives it.
ApiToken with_session_rights(ApiToken token);

// A command in the caller's name. The log refuses it when the caller's token or certificate has been revoked.
LogCommand make_caller_command(const ApiRequest& request, std::string kind, std::string payload);

// Answers a command that has failed. If the log has refused the command, an earlier entry has made it
// invalid. This node may not have read that entry yet. Once it has, `refusal` gives the reason.
using RejectionExplainer = std::function<std::optional<ApiResponse>(const ClusterState&)>;
void respond_to_failed_command(ClusterLog& log, const ApiRequest& request, const Error& error,
                               const RejectionExplainer& refusal);

// Answers the routes of one group. On the log's loop.
class RouteHandler {
 public:
  // Answers a request, now or later.
  virtual void handle(RouteId route, const ApiRequest& request) = 0;
  // This node is about to end.
  virtual void begin_drain() {}

 protected:
  ~RouteHandler() = default;
};
// By group; nullptr: this node does not have these routes.
using RouteHandlerTable = std::array<RouteHandler*, kRouteGroups>;

}  // namespace meridian::control
