#pragma once

#include <string_view>

#include "control-plane/api/api_request.h"
#include "control-plane/cluster/cluster_log.h"
#include "lib/http/metrics_pages.h"
#include "lib/stats/registry.h"

namespace meridian::control {

// Why commands do not work now, without the details that only the operator of this node may see.
std::string_view unavailability_reason(const ClusterLog& log);

// Health, readiness and metrics of this node.
class NodeRoutes final : public RouteHandler {
 public:
  NodeRoutes(EventLoop& loop, const ClusterLog& log, const LogStore& store, stats::Registry& registry)
      : log_(log), store_(store), metrics_(loop, registry) {}

  void handle(RouteId route, const ApiRequest& request) override;
  // From now on /healthz and /readyz say that this node is about to end.
  void begin_drain() override { draining_ = true; }

 private:
  const ClusterLog& log_;
  const LogStore& store_;
  http::MetricsRenderer metrics_;
  bool draining_ = false;
};

}  // namespace meridian::control
