#pragma once

#include <functional>
#include <map>
#include <memory>

#include "lib/base/logger.h"
#include "lib/net/loop/event_loop.h"
#include "lib/nodes/control_node_clients.h"
#include "lib/recovery/messages.h"

namespace meridian::recovery {

// Reports a follower's held records to every control node, so that an operator can ask any of them. Idle
// while nothing is held. Used on one event loop.
class HoldReporter {
 public:
  static constexpr std::int64_t kIntervalMs = 1000;

  struct Dependencies {
    EventLoop& loop;
    ControlNodeClients& nodes;
    std::function<void(const HoldAnswer&)> on_answer;
    Logger logger;
  };

  explicit HoldReporter(Dependencies deps);
  HoldReporter(const HoldReporter&) = delete;
  HoldReporter& operator=(const HoldReporter&) = delete;

  // nullptr ends the reports. Answers to an earlier report are dropped.
  void set_report(std::shared_ptr<const HoldReport> report);

 private:
  void send_to_idle_nodes();
  void send(std::size_t node, const HoldReport& report);
  void on_response(std::size_t node, bool had_records, const Result<http::ClientResponse>& response);

  const Dependencies deps_;
  std::shared_ptr<const HoldReport> report_;
  std::map<std::size_t, std::unique_ptr<AsyncOperation>> requests_;  // by node
  int logged_status_ = 0;
  Timer timer_;
};

}  // namespace meridian::recovery
