#pragma once

#include <ctime>
#include <deque>
#include <optional>
#include <thread>
#include <vector>

#include "lib/net/event_loop.h"

namespace meridian::edge {

// How busy the workers are, by the processor time that their threads use. On the main thread's loop.
class WorkerLoad {
 public:
  static constexpr std::int64_t kStepMs = 1000;
  static constexpr std::size_t kSteps = 10;

  explicit WorkerLoad(EventLoop& loop) : loop_(loop), timer_(loop, [this] { look(); }) {}

  // A worker's thread, which runs.
  void add(std::thread& worker);
  // The share of the last ten seconds in which the busiest worker used the processor; nothing: it is not
  // known yet.
  std::optional<double> busiest() const;

 private:
  struct Look {
    std::int64_t at_ns = 0;
    std::vector<std::int64_t> used_ns;  // by worker
  };
  void look();

  EventLoop& loop_;
  std::vector<clockid_t> clocks_;  // of the threads
  std::deque<Look> looks_;
  Timer timer_;
};

}  // namespace meridian::edge
