#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "lib/net/event_loop.h"

namespace meridian {

// Tells systemd that this process works, as long as all of its threads do (WatchdogSec in the unit). On the
// main thread's loop; the other loops outlive it.
class SystemdWatchdog {
 public:
  // `interval_ms`: how often systemd expects the message; 0: never. `others_work`: whether the threads that
  // have no loop have worked since it was last asked.
  SystemdWatchdog(EventLoop& main_loop, std::vector<EventLoop*> others, std::int64_t interval_ms,
                  std::function<bool()> others_work = nullptr);

 private:
  void send_keepalive();

  const std::vector<EventLoop*> others_;
  const std::int64_t interval_ms_;
  const std::function<bool()> others_work_;
  // Shared with the loops that have yet to answer.
  const std::shared_ptr<std::atomic<std::size_t>> pending_loops_ =
      std::make_shared<std::atomic<std::size_t>>(0);
  Timer timer_;
};

}  // namespace meridian
