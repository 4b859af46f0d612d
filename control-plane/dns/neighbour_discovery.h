#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/dns_config.h"
#include "lib/http/client.h"
#include "lib/probe/node_observer.h"
#include "lib/probe/observer_group.h"

namespace meridian::name_server {

// Finds the neighbours of a name server that has no `observe` block. Registers at every control node, gives
// the group that they report to the observer, and saves it for a start without them. On the main loop.
class NeighbourDiscovery {
 public:
  static constexpr std::int64_t kRoundMs = 2000;
  static constexpr std::uint16_t kDefaultPort = 7453;

  using Say = std::function<void(const std::string&)>;
  // The configuration has `control`. The observer outlives this object.
  [[nodiscard]] static Result<std::unique_ptr<NeighbourDiscovery>> create(EventLoop& loop,
                                                                          const config::DnsConfig& config,
                                                                          probe::NodeObserver& observer,
                                                                          Say say);
  NeighbourDiscovery(const NeighbourDiscovery&) = delete;
  NeighbourDiscovery& operator=(const NeighbourDiscovery&) = delete;

  // Registers while the fleet has `health`.
  void set_fleet_config(const config::FleetConfig& fleet);
  // Whether a control node has answered in the last rounds. This shows sooner than the event stream that the
  // control plane is cut off.
  bool is_control_plane_reachable() const;

 private:
  struct ControlNode {
    http::ServerEndpoint server;
    bool binds_source = true;  // alternates until the node admits this name server
    std::unique_ptr<http::Client> client = nullptr;
    std::unique_ptr<Operation> request = nullptr;
    std::optional<probe::ObserverGroup> answer = {};  // of the current round
  };
  NeighbourDiscovery(EventLoop& loop, const config::DnsConfig& config, probe::NodeObserver& observer,
                     Say say);
  void begin_round();
  void send_registration(ControlNode& node);
  void on_response(ControlNode& node, const Result<http::ClientResponse>& response);
  void end_round();
  void apply_group(probe::ObserverGroup group);
  [[nodiscard]] Result<std::uint16_t> open_socket(const probe::ObserverGroup& group);
  void log_no_neighbours(const std::string& why);

  EventLoop& loop_;
  const config::DnsControlConfig config_;
  const std::vector<config::DnsListenConfig> listen_;
  probe::NodeObserver& observer_;
  const Say say_;
  const std::unique_ptr<Resolver> resolver_;
  std::vector<ControlNode> nodes_;
  SocketAddress source_;  // an address of `listen` that `steering.name_servers` has; may be invalid
  std::string fields_;
  std::size_t pending_ = 0;     // requests of the current round
  probe::ObserverGroup group_;  // in use; without a secret the node observes alone
  std::string saved_;
  std::optional<std::int64_t> answered_ms_;
  bool has_reported_alone_ = false;
  Timer timer_;
};

}  // namespace meridian::name_server
