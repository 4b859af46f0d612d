#pragma once

#include "control-plane/api/api_request.h"
#include "control-plane/api/site_history.h"

namespace meridian::control {

// The traffic of the sites, as edges report it to this node: all sites now, and one site over the last hour.
// On the log's loop.
class TrafficRoutes final : public RouteHandler {
 public:
  explicit TrafficRoutes(const SiteHistory& history) : history_(history) {}

  void handle(RouteId route, const ApiRequest& request) override;

 private:
  void list_sites(const ApiRequest& request) const;
  void show_site(const ApiRequest& request) const;

  const SiteHistory& history_;
};

// The time within which this share of first bytes came, in milliseconds, between the bounds as if they had
// come evenly; nothing: there were none.
std::optional<double> ttfb_quantile_ms(const wire::FirstByteHistogram& counts, double share);

}  // namespace meridian::control
