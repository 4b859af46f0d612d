#pragma once

#include <memory>
#include <string>

#include "control-plane/log/cluster_state.h"
#include "lib/wire/report.h"
#include "tests/health/simulated/failover/atlas.h"
#include "tests/sim/etcd.h"

namespace meridian::failover {

// A node of the control plane with the duties that decide about regions: the real log, leadership, verdicts,
// maps and drains, on a simulated store.
class ControlNode {
 public:
  ControlNode(sim::Machine& machine, sim::Etcd& etcd);
  ~ControlNode();

  void start(const Document& document);
  void crash();
  void use(const Document& document);
  void set_cut_off(bool cut_off);
  void hear(const wire::EdgeStatusReport& report);

  bool runs() const { return running_ != nullptr; }
  bool leads() const;
  const std::string& region() const { return machine_.region(); }
  sim::Machine& machine() { return machine_; }
  // Whether the node reaches its store, as it tells those who follow.
  bool is_current() const;
  // As the node tells it to those who follow; nullptr: it has none yet.
  std::shared_ptr<const control::ClusterState> state() const;

 private:
  struct Running;
  sim::Machine& machine_;
  sim::Etcd& etcd_;
  bool is_cut_off_ = false;
  std::unique_ptr<Running> running_;
};

}  // namespace meridian::failover
