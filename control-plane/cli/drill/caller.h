#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "control-plane/cli/drill/answer_history.h"
#include "control-plane/cli/drill/record.h"
#include "control-plane/cli/drill/target.h"
#include "control-plane/cli/drill/world.h"
#include "lib/http/client.h"

namespace meridian::drill {

// The settings that all clients of a drill share. Outlives them.
struct TrafficSettings {
  const DrillTopology* world = nullptr;
  std::size_t region = 0;                     // that the fault is in
  std::vector<http::ServerEndpoint> servers;  // the sites, as DNS knows them
  // The targets that the clients of each place request in turn.
  std::vector<std::vector<RequestTarget>> targets;
  std::vector<SocketAddress> anycast;  // that clients use besides the addresses from DNS
  std::int64_t began_ns = 0;           // by the monotonic clock
  std::int64_t warm_us = 0;            // see Record
  std::int64_t interval_us = 0;        // between two requests of a client
  std::int64_t timeout_ms = 0;
};

// Sends the requests of clients that differ only in their DNS caches. Clients with the same DNS answer share
// one request, so more cache phases cost no more traffic. Each request begins when it was planned, however
// long earlier ones take. On its loop's thread.
class ClientGroup {
 public:
  using Done = std::function<void(const RequestSample&)>;
  // `histories`: one for each of Load::servers. They outlive the caller.
  ClientGroup(EventLoop& loop, const TrafficSettings& load, std::vector<const DnsAnswerHistory*> histories,
              Done done);
  ~ClientGroup();
  ClientGroup(const ClientGroup&) = delete;
  ClientGroup& operator=(const ClientGroup&) = delete;

  // Call before call(). All clients have the same place and kind. `number` is for Sample::client.
  void add_client(std::uint32_t number, const Client& client);
  // Begins request `number`, counted from 0. No history may be empty.
  void send_request(std::uint64_t number, std::int64_t planned_us);
  bool is_idle() const;

 private:
  class Connection;
  struct Member {
    std::uint32_t number;
    Client client;
    std::vector<std::size_t> cursors;  // in each history
  };
  // The connections for one sequence of requests. Each member uses exactly one of them.
  using ConnectionGroup = std::list<Connection>;

  std::int64_t now_us() const;
  ClientKind kind() const { return members_.front().client.kind; }
  void remove_idle_connections();

  EventLoop& loop_;
  const TrafficSettings& load_;
  const std::vector<const DnsAnswerHistory*> histories_;
  const Done done_;
  std::vector<Member> members_;
  // By site and slot. Clients that keep connections have so many slots that each has a second for an answer.
  // Other clients have one for each running request.
  std::map<std::pair<std::size_t, std::uint64_t>, ConnectionGroup> groups_;
  DeferredCall clean_;
};

}  // namespace meridian::drill
