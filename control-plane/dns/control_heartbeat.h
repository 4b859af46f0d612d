#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "config/dns_config.h"
#include "lib/http/client.h"
#include "lib/net/event_loop.h"
#include "lib/wire/name_server_report.h"

namespace meridian::name_server {

// Tells every control node that this name server runs. The event stream cannot do that, because it is open to
// only one node. Failures are not logged: the event stream reports an unreachable control plane. Runs on the
// main loop.
class ControlHeartbeat {
 public:
  // `make_report` is called for each heartbeat, and need not set `host`.
  [[nodiscard]] static Result<std::unique_ptr<ControlHeartbeat>> create(
      EventLoop& loop, const config::DnsControlConfig& config,
      std::function<wire::NameServerReport()> make_report);
  ControlHeartbeat(const ControlHeartbeat&) = delete;
  ControlHeartbeat& operator=(const ControlHeartbeat&) = delete;

 private:
  static constexpr std::int64_t kIntervalMs = 1000;
  // Pause after a refusal, as from a node whose release lacks the route.
  static constexpr std::int64_t kRefusedPauseMs = 30'000;
  struct ControlNode {
    std::unique_ptr<http::HttpClient> client = nullptr;
    std::unique_ptr<AsyncOperation> request = nullptr;
    std::int64_t next_ms = 0;  // earliest time of the next heartbeat; INT64_MAX while one is in flight
  };
  ControlHeartbeat(EventLoop& loop, const config::DnsControlConfig& config,
                   std::function<wire::NameServerReport()> make_report);
  void send_heartbeats();

  EventLoop& loop_;
  const config::DnsControlConfig config_;
  const std::function<wire::NameServerReport()> make_report_;
  const std::unique_ptr<Resolver> resolver_;
  std::string fields_;
  std::vector<ControlNode> nodes_;
  Timer timer_;
};

}  // namespace meridian::name_server
