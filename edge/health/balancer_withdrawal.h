#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "lib/base/logger.h"
#include "lib/net/loop/event_loop.h"

namespace meridian::edge {

// Delays the stop of an edge until a load balancer that polls its health URL has moved the clients. The URL
// fails from the start of the stop. Used on one event loop.
class BalancerWithdrawal {
 public:
  // The usual number of failed checks after which a load balancer drops a server.
  static constexpr std::uint64_t kFailedChecks = 3;
  static constexpr std::int64_t kIdleMs = 3000;

  struct Dependencies {
    EventLoop& loop;
    std::function<std::uint64_t()> count_checks;    // requests for the health URL
    std::function<std::uint64_t()> count_requests;  // any change of the result means traffic
    // Returns false if the balancer has no other edge, so that a wait would only prolong a restart's outage.
    std::function<bool()> has_other_edge;
    Logger logger;
  };
  explicit BalancerWithdrawal(Dependencies deps);

  // Calls `done` with the time waited, once kFailedChecks have failed and no request has come for kIdleMs,
  // when the checks end, or after `limit_ms`. The call is synchronous if there is nothing to wait for.
  void begin(std::int64_t limit_ms, std::function<void(std::int64_t)> done);

 private:
  void sample();
  bool is_polled() const { return deps_.loop.now_ms() < polled_until_ms_; }
  void on_timer();

  const Dependencies deps_;
  std::uint64_t checks_ = 0;
  std::uint64_t checks_before_stop_ = 0;
  std::optional<std::int64_t> last_check_ms_;
  std::int64_t polled_until_ms_ = INT64_MIN;
  std::uint64_t requests_ = 0;
  std::int64_t last_request_ms_ = 0;
  std::int64_t began_ms_ = 0;
  std::int64_t limit_ms_ = 0;
  std::function<void(std::int64_t)> done_;
  Timer timer_;
};

}  // namespace meridian::edge
