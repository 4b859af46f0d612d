#include "control-plane/api/monitoring/node_routes.h"

#include <utility>

#include "lib/base/random.h"
#include "lib/nodes/control_node_addresses.h"

namespace meridian::control {
namespace {

ApiResponse text_answer(int status, std::string body) {
  ApiResponse answer;
  answer.status = status;
  answer.body = std::move(body);
  answer.content_type = "text/plain; charset=utf-8";
  return answer;
}

}  // namespace

std::string_view unavailability_reason(const ClusterLog& log) {
  if (log.has_fatal_error()) return "this node can no longer follow the log";
  return log.has_loaded_state() ? "the store does not answer" : "the log is still being read";
}

NodeRoutes::NodeRoutes(EventLoop& loop, const ClusterLog& log, const LogStore& store,
                       stats::MetricsRegistry& registry, std::vector<std::string> nodes)
    : log_(log),
      store_(store),
      metrics_(loop, registry),
      description_(serialize(NodeDescription{std::to_string(system_random().next_u64()), std::move(nodes)})) {
}

void NodeRoutes::handle(RouteId route, const ApiRequest& request) {
  if (route == RouteId::kNodes) return request.respond({.body = description_});
  if (route == RouteId::kMetrics)
    return metrics_.request_page(
        http::negotiate_metrics_format(request.call->request().fields),
        [call = request.call](const http::MetricsPage& page) { call->respond(page); });
  if (draining_) return request.respond(text_answer(503, "draining\n"));
  // Only readiness depends on the log being current: a failed liveness probe would restart the node.
  if (route == RouteId::kReady && !log_.is_up_to_date())
    return request.respond(text_answer(503, std::string(unavailability_reason(log_)) + "\n"));
  if (route == RouteId::kReady && !store_.out_of_space_reason().empty()) {
    const StoreFullMessage message = store_.store_full_message();
    return request.respond(
        text_answer(503, std::string(message.what) + ". " + std::string(message.remedy) + ".\n"));
  }
  request.respond(text_answer(200, "ok\n"));
}

}  // namespace meridian::control
