#pragma once

#include <functional>
#include <string_view>

#include "config/schema/edge_config.h"
#include "lib/http/endpoints/server.h"
#include "lib/wire/health_path.h"
#include "lib/wire/outside_check.h"

// The health URL on the client listeners (docs/operate/dns-providers.md). It is answered from memory, for any
// Host.
namespace meridian::edge {

class FleetHealthTracker;

inline bool is_outside_check(const http::RequestHead& request) {
  return request.method == http::Method::kOptions &&
         (request.path == wire::kCheckTarget || request.path == wire::kCheckTargetWithPath);
}

// Returns true for a GET or HEAD of the health URL, and for an outside check. Hot path: called for every
// request.
inline bool is_health_url(const http::RequestHead& request) {
  if (!request.path.starts_with(wire::kHealthPath)) [[likely]]
    return false;
  if (is_outside_check(request)) return true;
  const std::string_view rest = request.path.substr(wire::kHealthPath.size());
  return (rest.empty() || rest.front() == '/' || rest.front() == '?') &&
         (request.method == http::Method::kGet || request.method == http::Method::kHead);
}

struct HealthEndpointInputs {
  const config::EdgeConfig& config;
  // Looks up a site by host name; returns nullptr if there is none.
  std::function<const config::SiteConfig*(std::string_view host)> find_site;
  const FleetHealthTracker* fleet;  // the fleet's health state; may be nullptr
  bool is_stopping;
};
// Answers a GET or HEAD for which is_health_url() is true.
void respond_to_health_url(http::Exchange& exchange, const HealthEndpointInputs& sources);

}  // namespace meridian::edge
