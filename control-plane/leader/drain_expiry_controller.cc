#include "control-plane/leader/drain_expiry_controller.h"

#include <algorithm>
#include <utility>

#include "lib/base/logger.h"

namespace meridian::control {

DrainExpiryController::DrainExpiryController(EventLoop& loop, ClusterLog& log,
                                             const LeaderElection& leadership)
    : loop_(loop),
      log_(log),
      leadership_(leadership),
      timer_(loop, [this] { check_expired_drains(*log_.state()); }) {
  log_.add_observer(*this);
}

DrainExpiryController::~DrainExpiryController() { log_.remove_observer(*this); }

void DrainExpiryController::check_expired_drains(const ClusterState& state) {
  const DrainRecord* next = nullptr;
  for (const auto& [region, kept] : state.steering_state().drains()) {
    if (kept.drain.until_ms && (next == nullptr || *kept.drain.until_ms < *next->drain.until_ms))
      next = &kept;
  }
  if (next == nullptr) return timer_.cancel();
  const std::int64_t rest_ms = *next->drain.until_ms - loop_.wall_ms();
  if (rest_ms <= 0 && !is_writing_ && leadership_.can_write_as_leader()) end_drain(next->drain);
  timer_.arm(rest_ms <= 0 ? kCheckIntervalMs : std::min(rest_ms, kCheckIntervalMs));
}

void DrainExpiryController::end_drain(wire::RegionDrain drain) {
  LogCommand command;
  command.kind = wire::kRegionDrainKind;
  drain.draining = false;
  command.payload = serialize(drain);
  command.author = log_.local_node_name();
  command.epoch = leadership_.epoch();
  is_writing_ = true;
  log_.append(std::move(command), [this, region = drain.region](const Result<AppendReceipt>& receipt) {
    is_writing_ = false;
    if (receipt)
      process_logger().info("the drain of region " + region + " has ended, and its clients return");
  });
}

}  // namespace meridian::control
