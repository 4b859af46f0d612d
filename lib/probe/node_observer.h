#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lib/health/unreached_regions.h"
#include "lib/probe/neighbours.h"
#include "lib/probe/observer_thread.h"
#include "lib/probe/origin_check.h"

namespace meridian::probe {

// A control node or a name server as an observer: it watches regions as edges do, and exchanges its findings
// with its neighbours. On the program's main loop.
class NodeObserver {
 public:
  struct Options {
    std::string program;  // "meridian-dns"
    health::ObserverCandidate self;
    std::optional<NeighbourGossip::Options> neighbours;  // nothing: it observes alone
    // Whether an answer from another region shows that this node is not cut off, as one from an origin does.
    bool trusts_regions = false;
  };
  struct Dependencies {
    EventLoop& loop;
    std::function<void()> on_update;  // this node or a neighbour has found something
    std::function<void(const std::string&)> say;
  };
  [[nodiscard]] static Result<std::unique_ptr<NodeObserver>> create(Options options, Dependencies parts);
  ~NodeObserver();
  NodeObserver(const NodeObserver&) = delete;
  NodeObserver& operator=(const NodeObserver&) = delete;

  // See ObserverThread. `origins`: see OriginCheck.
  void configure(std::optional<ObserverThread::Settings> settings, std::vector<std::string> origins);
  void set_edges(std::vector<ObservedEdge> edges) { thread_.set_edges(std::move(edges)); }

  // Replaces the socket for neighbours by one that has no neighbours yet. After a failure there is no socket.
  [[nodiscard]] Result<void> open_neighbours(const SocketAddress& listen, const MessageCipher& seal);
  void set_neighbours(const std::vector<SocketAddress>& addresses);
  void close_neighbours() { neighbours_.reset(); }

  // See health::UnreachedRegions.
  void set_expected_regions(std::set<std::string> regions) {
    unreached_.set_expected_regions(std::move(regions));
  }
  // The regions that have answered this node since its start.
  std::set<std::string> reached_regions() const;

  // The observations of one node.
  struct NodeReport {
    health::ObserverCandidate member;
    wire::HealthView view;
    std::int64_t age_ms = 0;  // since it was heard
  };
  // This node comes first. Call often: while probes fail and no neighbour of another region is heard, this
  // asks origins whether the node is cut off.
  std::vector<NodeReport> collect_reports();
  const NeighbourGossip* neighbours() const { return neighbours_.get(); }

 private:
  NodeObserver(Options options, Dependencies parts);
  wire::HealthView build_local_view();
  void on_neighbour_update();
  void rebalance_probes();

  const Options options_;
  const Dependencies parts_;
  std::vector<health::ObserverCandidate> nodes_;  // that share the work
  std::shared_ptr<bool> alive_token_ = std::make_shared<bool>(true);
  health::UnreachedRegions unreached_;
  OriginReachabilityCheck origins_;
  ObserverThread thread_;
  std::unique_ptr<NeighbourGossip> neighbours_;
};

}  // namespace meridian::probe
