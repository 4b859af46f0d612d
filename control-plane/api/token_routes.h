#pragma once

#include "control-plane/api/api_request.h"
#include "control-plane/cluster/cluster_log.h"

namespace meridian::control {

// Handles the API routes that list, create and revoke access tokens.
class TokenRoutes final : public RouteHandler {
 public:
  explicit TokenRoutes(ClusterLog& log) : log_(log) {}

  void handle(RouteId route, const ApiRequest& request) override;

 private:
  void list_tokens(const ApiRequest& request);
  void create_token(const ApiRequest& request);
  void revoke_token(const ApiRequest& request);

  ClusterLog& log_;
};

}  // namespace meridian::control
