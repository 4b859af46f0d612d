#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/logger.h"
#include "lib/net/loop/retried_writes.h"
#include "lib/nodes/control_node_clients.h"

namespace meridian {

// Keeps the addresses in use equal to the nodes that the control plane has, by asking every known address
// which node it is and which others there are. Used on one event loop; `clients` must outlive it.
class ControlNodeDiscovery {
 public:
  static constexpr std::int64_t kPauseMs = 10'000;

  ControlNodeDiscovery(EventLoop& loop, ControlNodeClients& clients, Logger logger);
  ControlNodeDiscovery(const ControlNodeDiscovery&) = delete;
  ControlNodeDiscovery& operator=(const ControlNodeDiscovery&) = delete;

  // Call again when the machine has new credentials.
  void start() { timer_.arm(0); }

 private:
  void ask_candidates();
  void apply_responses();

  ControlNodeClients& clients_;
  const Logger logger_;
  std::vector<std::unique_ptr<AsyncOperation>> requests_;
  std::size_t unanswered_ = 0;
  std::map<std::string, NodeDescription> responses_;
  RetriedWrites writes_;
  Timer timer_;
};

}  // namespace meridian
