#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/control_config.h"
#include "control-plane/cluster/cluster_log.h"
#include "control-plane/observer/health_orders.h"
#include "control-plane/observer/node_witnesses.h"
#include "lib/stats/registry.h"

namespace meridian::control {

// This node as an observer of regions, with its neighbours: other control nodes, and name servers. On the
// log's loop.
class NodeVotes final : private LogObserver {
 public:
  struct Parts {
    EventLoop& loop;
    ClusterLog& log;
    std::shared_ptr<const AddressRules> reach;  // which addresses edges may have
    std::function<void()> news;
    std::function<void(const std::string&)> say;
  };
  // The configuration has `observe`.
  [[nodiscard]] static Result<std::unique_ptr<NodeVotes>> create(const config::ControlConfig& config,
                                                                 Parts parts);
  ~NodeVotes();
  NodeVotes(const NodeVotes&) = delete;
  NodeVotes& operator=(const NodeVotes&) = delete;

  void use(const std::optional<HealthOrders>& orders) { control::use(orders, parts_.reach, *observer_); }
  // Reports the observations of this node and its neighbours.
  void report(stats::Scrape& scrape) const;
  std::vector<Witness> witnesses() { return witnesses_of(*observer_); }

 private:
  explicit NodeVotes(Parts parts);
  void on_entries(const std::shared_ptr<const State>& state, std::span<const Entry> entries) override;
  void on_reset(const std::shared_ptr<const State>& state) override { use_edges(*state); }
  void use_edges(const State& state);

  const Parts parts_;
  std::unique_ptr<probe::NodeObserver> observer_;
};

}  // namespace meridian::control
