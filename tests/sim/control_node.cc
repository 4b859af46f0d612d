#include "tests/sim/control_node.h"

#include "lib/base/digest.h"

namespace meridian::sim {

using control::ClusterLog;
using control::ClusterState;
using control::EdgeEventStreams;
using control::LeaderElection;
using control::LogEntry;

constexpr std::int64_t kEdgeSilenceMs = 10'000;

LogEntry first_entry() {
  control::ApiToken token;
  token.id = "0123456789abcdef";
  token.name = "admin";
  token.role = control::TokenRole::kAdmin;
  token.digest = sha256_hex(kAdminToken);
  LogEntry entry;
  entry.seq = 1;
  entry.time_ms = 1'000'000;
  entry.node = entry.author = "the simulation";
  entry.kind = "token";
  entry.payload = control::serialize(token);
  return entry;
}

// In the order in which a Program makes them.
struct ControlNode::Running final : private control::LogObserver {
  Running(ControlNode& node, stats::MetricsRegistry& registry)
      : watcher(node.watcher_),
        name(node.machine_.name()),
        life(node.life_),
        loop(node.machine_, node.network_),
        store(*loop, node.machine_, node.etcd_, node.tuning_.faults),
        log(*loop, store, name, ClusterLog::Limits{1000, 1 << 20, 3000}),
        leadership(*loop, store, log, node.tuning_.window),
        streams(*loop, log, node.tuning_.streams),
        rates({}),
        rollout(*loop, log, leadership, kEdgeSilenceMs,
                [] { return std::vector<control::RolloutEdgeStatus>(); }),
        handlers(control::RouteHandlers::Dependencies{*loop, store, log, streams, registry, rates, rollout}),
        api(*loop, log, rates, handlers.handlers_by_route_group()),
        server(*loop, api, {}) {
    log.add_observer(*this);
    api.set_held_states(handlers.held_states());
    store.set_cut_off(node.is_cut_off_);
    node.internet_.listen(node.machine_, kApiPort, *loop,
                          [this](std::unique_ptr<Stream> stream) { server.accept(std::move(stream)); });
    log.start();
    leadership.start();
  }
  ~Running() { log.remove_observer(*this); }

  void on_entries_applied(const std::shared_ptr<const ClusterState>& state,
                          std::span<const LogEntry>) override {
    watcher.on_state(name, life, *state);
  }
  void on_state_reloaded(const std::shared_ptr<const ClusterState>& state) override {
    watcher.on_state(name, life, *state);
  }

  NodeWatcher& watcher;
  const std::string name;
  const std::uint64_t life;
  SteppedLoop loop;
  SimStore store;
  ClusterLog log;
  LeaderElection leadership;
  EdgeEventStreams streams;
  control::ApiRateLimiter rates;
  control::RolloutController rollout;
  control::RouteHandlers handlers;
  control::ApiDispatcher api;
  control::ApiServer server;
};

ControlNode::ControlNode(Internet& internet, Machine& machine, Etcd& etcd, stats::MetricsRegistry& registry,
                         NodeWatcher& watcher, const Tuning& tuning)
    : internet_(internet),
      machine_(machine),
      etcd_(etcd),
      registry_(registry),
      watcher_(watcher),
      tuning_(tuning),
      network_(internet, machine) {}

ControlNode::~ControlNode() { crash(); }

void ControlNode::start() {
  if (running_) return;
  ++life_;
  machine_.set_up(true);
  machine_.world().tell(machine_.name() + " starts");
  running_ = std::make_unique<Running>(*this, registry_);
}

void ControlNode::crash() {
  if (!running_) return;
  machine_.world().tell(machine_.name() + " is killed");
  internet_.forget(machine_);
  machine_.set_up(false);
  running_.reset();
}

ClusterLog* ControlNode::log() { return running_ ? &running_->log : nullptr; }
LeaderElection* ControlNode::leadership() { return running_ ? &running_->leadership : nullptr; }

void ControlNode::set_cut_off(bool cut_off) {
  is_cut_off_ = cut_off;
  if (running_) running_->store.set_cut_off(cut_off);
}

}  // namespace meridian::sim
