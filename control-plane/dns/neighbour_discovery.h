#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "config/schema/dns_config.h"
#include "lib/base/logger.h"
#include "lib/net/loop/retried_writes.h"
#include "lib/nodes/control_node_clients.h"
#include "lib/probe/node_health_observer.h"
#include "lib/probe/observer_group.h"

namespace meridian::name_server {

// Discovers the other name servers, so that this one can exchange health probe results with them. Used only
// if the configuration has no `observe` block.
//
// Registers with every control node, and passes the returned list of name servers to the
// GossipingHealthObserver. Saves the list, so that the server can start without the control plane. Runs on
// the main loop.
class NeighbourDiscovery {
 public:
  static constexpr std::int64_t kRoundMs = 2000;
  static constexpr std::uint16_t kDefaultPort = 7453;

  // `config.control` must be set. `observer` must outlive this object.
  [[nodiscard]] static Result<std::unique_ptr<NeighbourDiscovery>> create(
      EventLoop& loop, const config::DnsConfig& config, std::shared_ptr<ControlNodeAddresses> addresses,
      probe::GossipingHealthObserver& observer, Logger logger);
  NeighbourDiscovery(const NeighbourDiscovery&) = delete;
  NeighbourDiscovery& operator=(const NeighbourDiscovery&) = delete;

  // Applies a fleet configuration. Registration runs only while the configuration has `health`.
  void set_fleet_config(const config::FleetConfig& fleet);
  // Adds an address at which the name server listens.
  void add_own_address(const SocketAddress& address) { own_ips_.insert(address.ip()); }

 private:
  struct ControlNode {
    // Whether requests to this control node bind to `source_`. It is not known in advance which source
    // address works, so this flips after each failed registration; see send_registration().
    bool binds_source = true;
    bool is_waiting = false;
    std::unique_ptr<http::HttpClient> client = nullptr;
    std::unique_ptr<AsyncOperation> request = nullptr;
    std::optional<probe::ObserverDiscoveryResponse> answer =
        {};  // the control node's response in the current round
  };
  NeighbourDiscovery(EventLoop& loop, const config::DnsConfig& config,
                     probe::GossipingHealthObserver& observer, Logger logger);
  void begin_registration_round();
  void send_registration(ControlNode& node, http::ServerEndpoint server);
  void on_registration_response(ControlNode& node, const Result<http::ClientResponse>& response);
  void end_registration_round();
  void apply_observer_group(probe::ObserverDiscoveryResponse group);
  [[nodiscard]] Result<std::uint16_t> open_socket(const probe::ObserverDiscoveryResponse& group);
  void log_no_neighbours(const std::string& why);

  EventLoop& loop_;
  const config::DnsControlConfig config_;
  std::set<std::string> own_ips_;
  probe::GossipingHealthObserver& observer_;
  const Logger logger_;
  const std::unique_ptr<Resolver> resolver_;
  std::unique_ptr<ControlNodeClients> clients_;
  std::map<std::size_t, ControlNode> nodes_;
  // Source address for registrations: a `listen` address found in `steering.name_servers`; invalid if none.
  SocketAddress source_;
  std::size_t pending_ = 0;  // outstanding requests in the current round

  // The current group of name servers; if its secret is empty, this node probes alone.
  probe::ObserverDiscoveryResponse group_;
  std::string saved_;
  bool has_reported_alone_ = false;
  std::vector<SocketAddress> listed_;  // the addresses in `steering.name_servers`
  RetriedWrites writes_{loop_, logger_};
  Timer timer_;
};

}  // namespace meridian::name_server
