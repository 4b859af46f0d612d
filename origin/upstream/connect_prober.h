#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "origin/upstream/connector.h"
#include "origin/upstream/worker_group_state.h"

namespace meridian::upstream {

// Repeatedly connects to all targets of a group until a target accepts, and records the results in the
// group's GroupReachability. Sends no requests. Used on one event loop; destroying it cancels.
class ConnectProber {
 public:
  // `core` must outlive the prober.
  explicit ConnectProber(WorkerGroupState& core) : core_(core), timer_(core.loop(), [this] { on_timer(); }) {}
  ~ConnectProber() { stop(); }
  ConnectProber(const ConnectProber&) = delete;
  ConnectProber& operator=(const ConnectProber&) = delete;

  // Starts probing the group's targets. Does nothing if another worker is already probing this group.
  void start();

 private:
  void on_timer();
  void connect();
  void on_connect_result(bool is_connected);
  void stop();

  WorkerGroupState& core_;
  Timer timer_;
  std::vector<std::unique_ptr<Connector>> connectors_;
  std::size_t pending_ = 0;
  std::int64_t started_ms_ = 0;
  bool is_running_ = false;
};

}  // namespace meridian::upstream
