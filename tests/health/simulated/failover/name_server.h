#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/dns/zone_updater.h"
#include "control-plane/log/cluster_state.h"
#include "lib/verdicts/local_health_verdicts.h"
#include "tests/health/simulated/failover/atlas.h"
#include "tests/health/simulated/failover/observer.h"
#include "tests/sim/world.h"

namespace meridian::failover {

// A map of the log as its readers have it. Those who read the same text share it.
using ReadMap = std::function<std::shared_ptr<const steering::SteeringMap>(const std::string& text)>;

// A name server that observes regions, tells others what it finds, and follows the control plane while it
// hears one: the real zones and votes, without sockets.
class NameServer {
 public:
  // How often it tells the others, and counts their votes.
  static constexpr std::int64_t kTellMs = 500;
  static constexpr std::int64_t kCountMs = 200;

  using Changed = std::function<void(const NameServer& server)>;
  NameServer(sim::Machine& machine, ReadMap read_map, Changed changed);

  // With what it has kept of an earlier run.
  void start(const Edition& edition, std::span<const std::string> regions);
  void crash();

  // What a node of the control plane tells; nullptr: none is heard. `is_current`: it reaches its store.
  void follow(const std::shared_ptr<const control::ClusterState>& state, bool is_current,
              const Edition& edition);
  void hear(const health::HealthObserverCandidate& from, const wire::ObserverHealthReport& sight);
  // Returns whether it has found something.
  bool step(const Troubles& troubles);
  void count(const Troubles& troubles);
  wire::ObserverHealthReport sight(const Troubles& troubles) const;

  bool runs() const { return running_.has_value(); }
  const health::HealthObserverCandidate& self() const { return observer_.self(); }
  const std::string& region() const { return machine_.region(); }
  // The zone that clients are answered from, and the document that it was made from.
  const name_server::Zone* zone() const { return zone_.get(); }
  const Edition& edition() const { return edition_; }

 private:
  struct Heard {
    health::HealthObserverCandidate member;
    wire::ObserverHealthReport sight;
    std::int64_t at_ms = 0;
  };
  struct Running {
    std::unique_ptr<sim::SteppedLoop> loop;
    std::unique_ptr<name_server::ZoneUpdater> zones;
    std::map<std::string, Heard> heard;
    std::vector<wire::RegionHealthVerdict> told;
  };
  std::int64_t now_ms() const { return machine_.clock().mono_ms(); }
  std::size_t neighbours() const;
  void use(const Edition& edition);
  void tell_zones();

  sim::Machine& machine_;
  const ReadMap read_map_;
  const Changed changed_;
  Observer observer_;
  std::vector<std::string> regions_;
  Edition edition_;
  // What is kept through a restart.
  std::vector<wire::RegionHealthVerdict> leaders_;
  wire::Drains draining_;
  std::shared_ptr<const steering::SteeringMap> map_;
  verdicts::LocalHealthVerdicts own_;
  std::shared_ptr<const control::ClusterState> followed_;
  bool hears_leader_ = false;
  std::shared_ptr<const name_server::Zone> zone_;
  std::optional<Running> running_;
};

}  // namespace meridian::failover
