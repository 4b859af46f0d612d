#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/schema/dns_config.h"
#include "lib/http/endpoints/scrape_request.h"
#include "lib/net/loop/event_loop.h"
#include "lib/nodes/control_node_clients.h"
#include "lib/stats/impairment_detector.h"
#include "lib/wire/name_server_report.h"

namespace meridian::name_server {

// Tells every control node that this name server runs. The event stream cannot do that, because it is open to
// only one node. Failures are not logged: the event stream reports an unreachable control plane. The
// responses carry the TXT values of pending DNS-01 challenges, the reports of other observers, and the
// local drains that have ended. Runs on the main loop.
class ControlHeartbeat {
 public:
  using ChallengeCallback = std::function<void(const std::set<std::string>& values)>;
  // Receives the index of a control node, and its reports: none after a failure, and nullopt if it has
  // answered without them.
  using ReportCallback =
      std::function<void(std::size_t node, std::optional<std::vector<wire::RelayedReport>>)>;
  // `make_report` is called for each heartbeat, and need not set `host`. `on_challenges` is called when the
  // challenges change, and must serve them before it returns.
  [[nodiscard]] static Result<std::unique_ptr<ControlHeartbeat>> create(
      EventLoop& loop, const config::DnsControlConfig& config,
      std::shared_ptr<ControlNodeAddresses> addresses, std::function<wire::NameServerReport()> make_report,
      ChallengeCallback on_challenges, ReportCallback on_reports);
  ControlHeartbeat(const ControlHeartbeat&) = delete;
  ControlHeartbeat& operator=(const ControlHeartbeat&) = delete;

  static constexpr std::int64_t kIntervalMs = 1000;
  // Sends the heartbeats of the next interval in quick succession. Other observers notice the same change in
  // that time, and the responses hold their reports.
  void send_soon();
  // Sets the receiver of each reported drain that an operator has ended.
  void set_restore_callback(std::function<void(const std::string& region)> callback) {
    on_restored_ = std::move(callback);
  }
  // Returns the clients, whose token the heartbeats keep current.
  ControlNodeClients& clients() { return *clients_; }
  // Lets control nodes scrape the metrics, and reports the impairments that they show.
  void share_metrics(stats::MetricsRegistry& registry) { renderer_.emplace(loop_, *(registry_ = &registry)); }

 private:
  // Pause after a refusal, as from a node whose release lacks the route.
  static constexpr std::int64_t kRefusedPauseMs = 30'000;
  // Time for which the challenges of an unreachable node are still served.
  static constexpr std::int64_t kChallengeLifeMs = 300'000;
  static constexpr std::size_t kMaxChallengesPerNode = 64;
  struct ControlNode {
    std::unique_ptr<AsyncOperation> request = nullptr;
    std::int64_t next_ms = 0;  // earliest time of the next heartbeat; INT64_MAX while one is in flight
    std::vector<std::string> challenges = {};
    std::uint64_t challenge_revision = 0;
    std::int64_t answered_ms = 0;
    bool is_refusing = false;
    std::unique_ptr<AsyncOperation> metrics_upload = nullptr;
  };
  ControlHeartbeat(EventLoop& loop, const config::DnsControlConfig& config,
                   std::function<wire::NameServerReport()> make_report);
  void send_heartbeats();
  void on_response(std::size_t index, const Result<http::ClientResponse>& response);

  EventLoop& loop_;
  const config::DnsControlConfig config_;
  const std::function<wire::NameServerReport()> make_report_;
  const std::unique_ptr<Resolver> resolver_;
  ChallengeCallback on_challenges_;
  ReportCallback on_reports_;
  std::function<void(const std::string&)> on_restored_ = [](const std::string&) {};
  std::set<std::string> challenges_;  // the union over all nodes, because some may lag
  std::unique_ptr<ControlNodeClients> clients_;
  std::map<std::size_t, ControlNode> nodes_;
  std::int64_t sent_ms_ = 0, urgent_until_ms_ = 0;
  const std::int64_t started_ms_ = loop_.wall_ms();
  stats::MetricsRegistry* registry_ = nullptr;
  stats::ImpairmentDetector impairments_;
  std::optional<http::MetricsRenderer> renderer_;
  Timer timer_;
};

}  // namespace meridian::name_server
