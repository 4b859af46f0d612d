#include "control-plane/leader/token_expiry_controller.h"

#include <algorithm>
#include <utility>

#include "lib/base/logger.h"

namespace meridian::control {

TokenExpiryController::TokenExpiryController(EventLoop& loop, ClusterLog& log,
                                             const LeaderElection& leadership)
    : loop_(loop), log_(log), leadership_(leadership), timer_(loop, [this] { revoke_next_expired_token(); }) {
  timer_.arm(kCheckIntervalMs);
}

void TokenExpiryController::revoke_next_expired_token() {
  const auto& tokens = log_.state()->tokens();
  const auto expired = std::find_if(tokens.begin(), tokens.end(), [this](const auto& each) {
    return each.second.has_expired(loop_.wall_ms());
  });
  if (expired == tokens.end() || !leadership_.can_write_as_leader()) return timer_.arm(kCheckIntervalMs);
  LogCommand command;
  command.kind = "token-revoked";
  wire::JsonWriter(command.payload).begin_object().key("id").string(expired->first).end_object();
  command.author = log_.local_node_name();
  command.epoch = leadership_.epoch();
  log_.append(std::move(command), [this, name = expired->second.name](const Result<AppendReceipt>& receipt) {
    if (receipt) process_logger().info("the token " + name + " has expired");
    timer_.arm(receipt ? 1 : kCheckIntervalMs);
  });
}

}  // namespace meridian::control
