#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "control-plane/cli/drill/fleet_calls.h"
#include "control-plane/cli/drill/report.h"
#include "lib/net/blocking_thread.h"
#include "lib/wire/json.h"

namespace meridian::drill {

// The events that the control plane's log tells: verdicts on regions, drains, and maps. `region`: the one
// with the fault. Times count from `began_ms`, by the clock of the node that wrote an entry. Pure.
std::vector<TimelineEvent> events_from_log(const std::vector<wire::Json>& entries, std::int64_t began_ms);
// Undoes the difference between that clock and the one of this machine: `region` has begun to drain when this
// machine ordered it. Pure.
void correct_clock_skew(std::vector<TimelineEvent>& events, const std::string& region,
                        std::int64_t ordered_us);

// The control plane of the fleet, asked by a thread of its own within one of the fleet's networks. On the
// loop of the drill.
class ControlPlaneClient {
 public:
  // `began_ms`: when the drill began, since the Unix epoch.
  ControlPlaneClient(EventLoop& loop, const std::string& network, const std::string& login,
                     ApiClientFactory open, std::int64_t began_ms);

  // Runs `work` with the control plane on the line's thread, one after the other, and then `done` with what
  // it returned on the loop.
  template <class Work, class Done>
  void run_async(Work work, Done done) {
    thread_.submit_job([line = state_, work = std::move(work)] { return work(line->ask); }, std::move(done));
  }
  // Reads the events that were logged since this object was created.
  void read_events(std::function<void(Result<std::vector<TimelineEvent>>)> done);

 private:
  // Only the thread uses it.
  struct ThreadState {
    ApiRequestFn ask;
    std::string after;  // the newest entry at the beginning
    std::int64_t began_ms = 0;
  };
  static Result<std::vector<TimelineEvent>> events_since(const ThreadState& line);

  const std::shared_ptr<ThreadState> state_ = std::make_shared<ThreadState>();
  BlockingThread thread_;
};

}  // namespace meridian::drill
