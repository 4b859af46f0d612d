#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "control-plane/drill/analysis/record.h"
#include "control-plane/drill/environment/drill_topology.h"
#include "control-plane/drill/traffic/dns_answer_history.h"
#include "control-plane/drill/traffic/target.h"
#include "lib/http/endpoints/client.h"

namespace meridian::drill {

// The traffic settings shared by all clients of a drill. Must outlive the clients.
struct TrafficSettings {
  const DrillTopology* topology = nullptr;
  std::size_t region = 0;                     // index of the region with the fault
  std::vector<http::ServerEndpoint> servers;  // one server per site, addressed by its DNS name

  // The request targets for each client location, used round-robin.
  std::vector<std::vector<RequestTarget>> targets;
  // Anycast addresses, which clients use in addition to the addresses in DNS answers.
  std::vector<SocketAddress> anycast;
  // A place whose requests fail within this period also sends them to each of these edges, to find out
  // whether another region could serve it.
  std::vector<SocketAddress> pinned_addresses;
  std::int64_t pinned_from_us = 0, pinned_until_us = 0;
  std::int64_t began_ns = 0;     // start of the drill, on the monotonic clock
  std::int64_t warm_us = 0;      // end of the warm-up, relative to the start of the drill
  std::int64_t interval_us = 0;  // time between two requests of one client
  std::int64_t timeout_ms = 0;
};

// Sends the requests of simulated clients that differ only in their DNS caches. Clients with the same DNS
// answer share one request, so adding such clients adds no traffic. Requests start on schedule, however long
// earlier ones take (open loop). Used only on its event loop's thread.
class SimulatedClientGroup {
 public:
  using SampleCallback = std::function<void(const RequestSample&)>;
  // `histories` holds the recorded DNS answers for each entry of TrafficSettings::servers. The histories must
  // outlive this object.
  SimulatedClientGroup(EventLoop& loop, const TrafficSettings& load,
                       std::vector<const DnsAnswerHistory*> histories, SampleCallback done);
  ~SimulatedClientGroup();
  SimulatedClientGroup(const SimulatedClientGroup&) = delete;
  SimulatedClientGroup& operator=(const SimulatedClientGroup&) = delete;

  // Adds a client; call this before send_request(). All clients of a group must have the same location and
  // kind. `number` identifies the client in RequestSample::client.
  void add_client(std::uint32_t number, const SimulatedClient& client);
  // Starts the request with the zero-based index `number`. Every DNS history must be non-empty.
  void send_request(std::uint64_t number, std::int64_t planned_us);
  bool is_idle() const;

 private:
  class Connection;
  struct Member {
    std::uint32_t number;
    SimulatedClient client;
    std::vector<std::size_t> cursors;  // this client's read position in each site's DNS answer history
  };
  // The connections of one entry of `groups_`. Each simulated client is assigned to exactly one of them, and
  // clients with the same DNS answer can share one. A request for the entry is sent on every connection in
  // the list.
  using ConnectionGroup = std::list<Connection>;

  std::int64_t now_us() const;
  ClientKind kind() const { return members_.front().client.kind; }
  void remove_idle_connections();

  EventLoop& loop_;
  const TrafficSettings& load_;
  const std::vector<const DnsAnswerHistory*> histories_;
  const SampleCallback done_;
  std::vector<Member> members_;
  // Connection groups, keyed by site index and slot number. Keep-alive clients send requests round-robin over
  // as many slots as they send requests per second. A response can thus take one second without delaying the
  // next request. Other clients use a new slot for each request.
  std::map<std::pair<std::size_t, std::uint64_t>, ConnectionGroup> groups_;
  DeferredCall clean_;
};

}  // namespace meridian::drill
