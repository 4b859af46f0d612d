#pragma once

#include <string_view>

#include "control-plane/api/routes.h"
#include "control-plane/log/tokens.h"

// The rights of a name server that has joined. Its API token is a viewer's, limited to one pseudo-site, so a
// node of an older release also grants it less than a viewer may do.
namespace meridian::control {

inline constexpr std::string_view kNameServerPseudoSite = "*name-server";

inline bool is_name_server_token(const ApiToken& token) {
  return token.role == TokenRole::kViewer && token.sites.size() == 1 &&
         token.sites.front() == kNameServerPseudoSite;
}

// Returns true for the only routes that a name server's token opens.
inline bool is_name_server_route(const Route& route) {
  return route.id == RouteId::kStream || route.id == RouteId::kJoinObservers ||
         route.id == RouteId::kNameServerReport || route.id == RouteId::kHoldReport ||
         route.id == RouteId::kUploadMetrics || route.id == RouteId::kNodes;
}

}  // namespace meridian::control
