#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "lib/health/observers.h"
#include "lib/verdicts/local_health_verdicts.h"
#include "tests/health/simulated/watching.h"
#include "tests/sim/dice.h"

namespace meridian::health {

// Name servers in simulated time that find dead regions without a leader: each watches all regions, tells the
// others, and counts. Only probes and messages are imitated. A seed determines the whole run.
class NodeWorld {
 public:
  // `places`: for each node the number of its region, from 1 on. r1 is the first region, and n1 the first
  // node.
  NodeWorld(std::uint64_t seed, int regions, const std::vector<int>& places);

  // Whether a node reaches a region. If not, its probes time out.
  std::function<bool(const HealthObserverCandidate& node, const std::string& region)> reaches =
      [](auto&, auto&) { return true; };
  std::function<bool(const HealthObserverCandidate& from, const HealthObserverCandidate& to)> hears =
      [](auto&, auto&) { return true; };
  std::function<bool(const HealthObserverCandidate& node)> reaches_origin = [](auto&) { return true; };
  // Nodes that tell others the opposite of what they find.
  std::function<bool(const HealthObserverCandidate& node)> lies = [](auto&) { return false; };

  // The edges of a region, and its nodes too if they are to die with it.
  void kill(const std::string& region, bool with_nodes);
  void revive(const std::string& region);
  // What the node has kept is all that it knows.
  void restart(std::size_t node);
  void pass(std::int64_t ms);
  // Until each living node finds just these regions dead; returns how long it took, at most `most_ms`.
  std::int64_t until(const std::set<std::string>& dead, std::int64_t most_ms);

  std::set<std::string> dead_to(std::size_t node) const;
  const std::vector<HealthObserverCandidate>& nodes() const { return members_; }
  const HealthCheckRules& rules() const { return rules_; }

 private:
  struct Heard {
    wire::ObserverHealthReport sight;
    std::int64_t at_ms = 0;
  };
  struct Node {
    HealthObserverCandidate member;
    std::vector<Watching> targets;
    std::map<std::size_t, Heard> heard;
    verdicts::LocalHealthVerdicts verdicts;
    std::int64_t tell_ms = 0;
    bool is_dead = false;
  };
  struct OnTheWay {
    std::int64_t at_ms;
    std::size_t from, to;
    wire::ObserverHealthReport sight;
  };
  void begin(Node& node);
  wire::ObserverHealthReport sight_of(const Node& node) const;
  void tell(std::size_t index);
  void deliver();
  void count(Node& node);

  const HealthCheckRules rules_;
  sim::Dice dice_;
  std::int64_t now_ms_ = 1'000'000;
  std::vector<std::string> regions_;
  std::set<std::string> dead_;
  std::vector<HealthObserverCandidate> members_;
  std::vector<Node> nodes_;
  std::vector<OnTheWay> on_the_way_;
};

}  // namespace meridian::health
