#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "control-plane/api/server/api_request.h"
#include "control-plane/cluster/cluster_log.h"
#include "lib/http/endpoints/metrics_renderer.h"
#include "lib/stats/registry.h"

namespace meridian::control {

// Returns why this node cannot accept commands, without details that only its operator may see.
std::string_view unavailability_reason(const ClusterLog& log);

// Serves this node's health, readiness and metrics endpoints, and its description.
class NodeRoutes final : public RouteHandler {
 public:
  NodeRoutes(EventLoop& loop, const ClusterLog& log, const LogStore& store, stats::MetricsRegistry& registry,
             std::vector<std::string> nodes);

  void handle(RouteId route, const ApiRequest& request) override;
  // Makes /healthz and /readyz report that this node is shutting down.
  void begin_drain() override { draining_ = true; }

 private:
  const ClusterLog& log_;
  const LogStore& store_;
  http::MetricsRenderer metrics_;
  const std::string description_;
  bool draining_ = false;
};

}  // namespace meridian::control
