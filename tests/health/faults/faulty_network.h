#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "lib/net/socket/connect.h"
#include "lib/probe/observer_platform.h"
#include "tests/health/faults/ground_truth.h"
#include "tests/health/faults/transport_model.h"
#include "tests/sim/world.h"

namespace meridian::faults {

// The sockets of all hosts. TLS costs its round trips and packets, but nothing is encrypted.
class FaultyNetwork {
 public:
  // The server side of a host. A host without `accept` and `respond` accepts connections and sends nothing.
  struct Listener {
    EventLoop* loop = nullptr;
    std::function<void(std::unique_ptr<Stream>)> accept;
    // A cheaper alternative to `accept`, for requests that arrive in one piece.
    std::function<std::string(const Flow&, std::string_view request)> respond;
    probe::GossipSocket::Receiver receive;
  };
  FaultyNetwork(sim::World& world, const Schedule& schedule)
      : world_(world),
        schedule_(schedule),
        transport_(schedule, world.seed()),
        listeners_(schedule.fleet.hosts.size()) {}

  sim::World& world() { return world_; }
  const Topology& fleet() const { return schedule_.fleet; }
  TransportModel& transport() { return transport_; }
  Listener& listener(HostId host) { return listeners_[host]; }
  std::int64_t now_ms() const { return world_.now_us() / 1000; }
  GroundTruth truth() const { return {schedule_, now_ms()}; }
  const SocketAddress& address_of(HostId host, Family family);
  void run_at(std::int64_t at_ms, std::function<void()> work);

  std::unique_ptr<StreamConnector> make_connector(HostId host);
  probe::ObserverPlatform make_platform(HostId host, EventLoop& loop);

 private:
  sim::World& world_;
  const Schedule& schedule_;
  TransportModel transport_;
  std::vector<Listener> listeners_;
  std::map<std::pair<HostId, Family>, SocketAddress> addresses_;
};

}  // namespace meridian::faults
