#include "tests/health/simulated/failover/control_node.h"

#include "control-plane/leader/drain_expiry_controller.h"
#include "control-plane/leader/health_controller.h"
#include "control-plane/leader/steering_map_controller.h"

namespace meridian::failover {

using control::ClusterLog;

// Longer than edges pause between two reports.
constexpr std::int64_t kListenMs = 2000;

// In the order in which a Program makes them.
struct ControlNode::Running {
  explicit Running(ControlNode& node)
      : loop(node.machine_, system_network()),
        store(*loop, node.machine_, node.etcd_, {}),
        log(*loop, store, node.machine_.name(), ClusterLog::Limits{1000, 1 << 20, 3000}),
        leadership(*loop, store, log, 10'000),
        reports({}),
        health(*loop, log, leadership, reports, kListenMs),
        load(*loop, log, leadership, reports),
        maps(*loop, log, leadership, load, nullptr),
        drains(*loop, log, leadership) {
    store.set_cut_off(node.is_cut_off_);
    log.start();
    leadership.start();
  }

  sim::SteppedLoop loop;
  sim::SimStore store;
  ClusterLog log;
  control::LeaderElection leadership;
  control::EdgeReports reports;
  control::HealthController health;
  control::ClientLoadAggregator load;
  control::SteeringMapController maps;
  control::DrainExpiryController drains;
  std::uint64_t version = 0;
};

ControlNode::ControlNode(sim::Machine& machine, sim::Etcd& etcd) : machine_(machine), etcd_(etcd) {}
ControlNode::~ControlNode() { crash(); }

void ControlNode::start(const Document& document) {
  if (running_) return;
  running_ = std::make_unique<Running>(*this);
  use(document);
}

void ControlNode::crash() { running_.reset(); }

void ControlNode::use(const Document& document) {
  if (!running_) return;
  running_->health.set_rules(health::HealthCheckRules());
  running_->maps.set_fleet_inputs({++running_->version, document.regions, true});
}

void ControlNode::set_cut_off(bool cut_off) {
  is_cut_off_ = cut_off;
  if (running_) running_->store.set_cut_off(cut_off);
}

void ControlNode::hear(const wire::EdgeStatusReport& report) {
  if (!running_) return;
  running_->loop->post([running = running_.get(), report] {
    running->reports.record_status_report(report, "", running->loop->now_ms(), running->loop->wall_ms());
  });
}

bool ControlNode::leads() const { return running_ && running_->leadership.is_leader(); }

bool ControlNode::is_current() const { return running_ && running_->log.is_up_to_date(); }

std::shared_ptr<const control::ClusterState> ControlNode::state() const {
  return running_ && running_->log.has_loaded_state() ? running_->log.state() : nullptr;
}

}  // namespace meridian::failover
