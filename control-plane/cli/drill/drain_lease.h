#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "control-plane/cli/drill/fleet_line.h"
#include "lib/net/event_loop.h"

namespace meridian::drill {

// Drains a region for as long as this program runs and reaches the control plane: the drain always has a near
// end time, which is extended until the drill is over. So the drain ends by itself if this program dies. On
// the loop of the drill; the line outlives it.
class DrainLease {
 public:
  static constexpr std::int64_t kTermMs = 60'000;
  static constexpr std::int64_t kRenewMs = 20'000;
  static constexpr std::int64_t kRetryMs = 2000;

  using Done = std::function<void(Result<void>)>;
  // `on_refusal`: the control plane refuses to extend the drain, because the other regions have no room.
  DrainLease(EventLoop& loop, std::string region, ControlPlaneClient& fleet,
             std::function<void(const std::string& why)> on_refusal);

  void begin(std::int64_t for_ms, Done done);
  // Answers when the region does not drain any more, by order or because the end of the drain has come.
  void end(Done done);

  // The log's last entry of this drain; 0: there is none; kAnySeq: unknown.
  std::uint64_t seq() const { return seq_; }

 private:
  void request_lease(Done done);
  void renew();
  void try_to_end();

  EventLoop& loop_;
  const std::string region_;
  ControlPlaneClient& fleet_;
  const std::function<void(const std::string&)> on_refusal_;
  // The same, on the line's thread: there the call that ends the drain sees the result of a start that was
  // still running.
  const std::shared_ptr<std::uint64_t> held_ = std::make_shared<std::uint64_t>(0);
  std::uint64_t seq_ = 0;
  std::int64_t until_ms_ = 0;   // when the drain is to end, by the loop's clock
  std::int64_t expiry_ms_ = 0;  // when the drain ends at the latest unless it is extended; 0: there is none
  Done ended_;
  Timer renew_, retry_;
};

}  // namespace meridian::drill
