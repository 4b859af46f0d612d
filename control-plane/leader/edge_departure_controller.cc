#include "control-plane/leader/edge_departure_controller.h"

#include <memory>
#include <utility>

#include "lib/base/logger.h"

namespace meridian::control {

EdgeDepartureController::EdgeDepartureController(EventLoop& loop, ClusterLog& log,
                                                 const LeaderElection& leadership, GoneEdgeDetector& detector,
                                                 std::int64_t interval_ms)
    : loop_(loop),
      log_(log),
      leadership_(leadership),
      detector_(detector),
      interval_ms_(interval_ms),
      timer_(loop, [this] { remove_gone_edges(); }) {
  timer_.arm(interval_ms_);
}

void EdgeDepartureController::remove_gone_edges() {
  timer_.arm(interval_ms_);
  // Every node runs the detector, because every node admits edges, and may become the leader.
  const std::vector<const EdgeRecord*> leaving = detector_.find_leaving_edges(*log_.state(), loop_.now_ms());
  if (pending_appends_ > 0 || !leadership_.can_write_as_leader()) return;
  for (const EdgeRecord* const edge : leaving) {
    LogCommand command;
    command.kind = "edge";
    command.payload = make_edge_left_payload(*edge);
    command.author = log_.local_node_name();
    command.epoch = leadership_.epoch();
    ++pending_appends_;
    log_.append(std::move(command), [this, name = edge->name](const Result<AppendReceipt>& receipt) {
      --pending_appends_;
      if (receipt) process_logger().info("edge " + name + " is gone, and has left the fleet");
    });
  }
}

}  // namespace meridian::control
