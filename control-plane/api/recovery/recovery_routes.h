#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "control-plane/api/configuration/older_nodes.h"
#include "control-plane/api/recovery/held_states.h"
#include "control-plane/api/server/work_queue.h"

namespace meridian::control {

// Shows an operator how the fleet's state differs from a restored log, and records the decision. Runs on the
// log's event loop.
class RecoveryRoutes final : public RouteHandler {
 public:
  struct Dependencies {
    ClusterLog& log;
    HeldStates& held;
    BlockingThread* thread = nullptr;  // compares configurations; if nullptr, the event loop does
    std::function<std::optional<OutdatedControlNodeReport>()> oldest_node;  // may be nullptr
  };

  explicit RecoveryRoutes(Dependencies deps) : deps_(std::move(deps)) {}
  void handle(RouteId route, const ApiRequest& request) override;

 private:
  struct Decision;

  void record_report(const ApiRequest& request);
  void list_differences(const ApiRequest& request);
  void decide(const ApiRequest& request);
  // Appends the commands that the log still lacks, in rounds, and then the decision itself.
  void continue_decision(const std::shared_ptr<Decision>& decision);

  const Dependencies deps_;
  WorkQueue comparisons_{8};
};

}  // namespace meridian::control
