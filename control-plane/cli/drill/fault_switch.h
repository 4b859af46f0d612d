#pragma once

#include <functional>
#include <optional>
#include <string>

#include "control-plane/cli/drill/drain_lease.h"
#include "control-plane/cli/drill/lab_line.h"
#include "control-plane/cli/drill/record.h"

namespace meridian::drill {

// Puts a fault into a region, and ends it. No fault outlives the drill: the lab ends those of a connection
// that closes, and a drain ends by itself. On the loop of the drill; the lines outlive it.
class FaultInjector {
 public:
  // How long a flapping region is cut off, and then reachable.
  static constexpr std::int64_t kFlapMs = 5000;

  using Done = std::function<void(Result<void>)>;
  struct Handlers {
    std::function<void(const std::string& why)> on_refusal;  // the fault cannot go on
    std::function<void(const std::string& text)> on_step;    // a later step of the fault, for the timeline
  };
  // `lab`: not for a drain. `fleet`: only for a drain.
  FaultInjector(EventLoop& loop, Fault fault, std::string region, LabConnection* lab,
                ControlPlaneClient* fleet, Handlers handlers);

  // `for_ms`: how long the fault is to last. The caller ends it.
  void begin(std::int64_t for_ms, Done done);
  void end(Done done);
  // Nothing for another fault.
  const std::optional<DrainLease>& drain() const { return drain_; }

 private:
  void toggle_partition();
  void restart_name_servers();

  const Fault fault_;
  const std::string region_;
  LabConnection* const lab_;
  const Handlers handlers_;
  std::optional<DrainLease> drain_;
  bool is_cut_ = false;
  Timer flap_, restart_;
};

}  // namespace meridian::drill
