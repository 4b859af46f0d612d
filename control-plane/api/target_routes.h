#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "control-plane/api/api_request.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/cluster/edge_reports.h"

namespace meridian::control {

// Where Prometheus finds the metrics of an edge.
struct MetricsTarget {
  std::string scheme;
  std::string address;  // host:port
  bool operator==(const MetricsTarget&) const = default;
};
// An edge's metrics address, as others can reach it: an edge that listens on every address is where its
// reports come from. Returns nullopt if the edge reports none, or listens on a loopback address of another
// machine.
std::optional<MetricsTarget> metrics_target(const std::string& metrics, const std::string& reports_from);

// Lists the edges for Prometheus (https://prometheus.io/docs/prometheus/latest/http_sd/). On the log's loop.
class PrometheusTargetRoutes final : public RouteHandler {
 public:
  // `silence_ms`: within this time after the start every edge that runs has reported.
  PrometheusTargetRoutes(EventLoop& loop, const ClusterLog& log, const EdgeReports& reports,
                         std::int64_t silence_ms)
      : loop_(loop), log_(log), reports_(reports), complete_ms_(loop.now_ms() + silence_ms) {}

  // GET /v1/targets
  void handle(RouteId route, const ApiRequest& request) override;

 private:
  EventLoop& loop_;
  const ClusterLog& log_;
  const EdgeReports& reports_;
  const std::int64_t complete_ms_;
};

}  // namespace meridian::control
