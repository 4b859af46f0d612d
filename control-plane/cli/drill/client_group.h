#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "control-plane/cli/drill/dns_answer_history.h"
#include "control-plane/cli/drill/drill_topology.h"
#include "control-plane/cli/drill/record.h"
#include "control-plane/cli/drill/target.h"
#include "lib/http/client.h"

namespace meridian::drill {

// The traffic settings shared by all clients of a drill. Must outlive the clients.
struct TrafficSettings {
  const DrillTopology* topology = nullptr;
  std::size_t region = 0;                     // index of the region with the fault
  std::vector<http::ServerEndpoint> servers;  // one server per site, addressed by its DNS name
  // The request targets for each client location, used round-robin.
  std::vector<std::vector<RequestTarget>> targets;
  std::vector<SocketAddress> anycast;  // addresses that clients use in addition to those from DNS
  std::int64_t began_ns = 0;           // start of the drill, on the monotonic clock
  std::int64_t warm_us = 0;            // end of the warm-up; see Record
  std::int64_t interval_us = 0;        // time between two requests of one client
  std::int64_t timeout_ms = 0;
};

// Sends the requests of simulated clients that differ only in their DNS caches. Clients with the same DNS
// answer share one request, so more cache phases add no traffic. Requests start on schedule, however long
// earlier ones take (open loop). Used only on its event loop's thread.
class ClientGroup {
 public:
  using SampleCallback = std::function<void(const RequestSample&)>;
  // `histories` has one DNS history per entry of TrafficSettings::servers; they must outlive this object.
  ClientGroup(EventLoop& loop, const TrafficSettings& load, std::vector<const DnsAnswerHistory*> histories,
              SampleCallback done);
  ~ClientGroup();
  ClientGroup(const ClientGroup&) = delete;
  ClientGroup& operator=(const ClientGroup&) = delete;

  // Adds a client; must precede send_request(). All clients must have the same place and kind. `number`
  // becomes RequestSample::client.
  void add_client(std::uint32_t number, const SimulatedClient& client);
  // Starts the request with the zero-based index `number`. Every DNS history must be non-empty.
  void send_request(std::uint64_t number, std::int64_t planned_us);
  bool is_idle() const;

 private:
  class Connection;
  struct Member {
    std::uint32_t number;
    SimulatedClient client;
    std::vector<std::size_t> cursors;  // this client's cursor in each DNS history
  };
  // The connections for one sequence of requests. Each client uses exactly one of them.
  using ConnectionGroup = std::list<Connection>;

  std::int64_t now_us() const;
  ClientKind kind() const { return members_.front().client.kind; }
  void remove_idle_connections();

  EventLoop& loop_;
  const TrafficSettings& load_;
  const std::vector<const DnsAnswerHistory*> histories_;
  const SampleCallback done_;
  std::vector<Member> members_;
  // Connection groups by site and slot. Keep-alive clients have enough slots to allow one second per
  // response; other clients have one slot per request in flight.
  std::map<std::pair<std::size_t, std::uint64_t>, ConnectionGroup> groups_;
  DeferredCall clean_;
};

}  // namespace meridian::drill
