#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "lib/health/observers.h"
#include "lib/health/probe_state.h"
#include "lib/verdicts/health_hysteresis.h"
#include "lib/verdicts/health_vote_counter.h"
#include "tests/health/simulated/watching.h"
#include "tests/sim/dice.h"

namespace meridian::health {

// A whole fleet in simulated time: edges that observe and report, and a leader that judges. Only probes,
// reports and the log are imitated. A seed determines the whole run.
class World {
 public:
  enum class Way : std::uint8_t { kGood, kRefused, kCut, kErrors, kSlow };

  // `shape`: the number of edges in each region; r1 is the first region, and r1-e1 its first edge.
  World(std::uint64_t seed, const std::vector<int>& shape);

  // What happens to a probe from an edge to a region. Replace it to cause faults.
  std::function<Way(const std::string& edge, const std::string& to)> way = [](auto&, auto&) {
    return Way::kGood;
  };
  // Whether the leader receives the reports of an edge.
  std::function<bool(const std::string& edge)> reports = [](auto&) { return true; };
  // What an edge reports of its origins.
  std::function<std::optional<bool>(const std::string& edge)> reaches_origin = [](auto&) {
    return std::optional<bool>();
  };
  // Edges that report the opposite of what they find.
  std::function<bool(const std::string& edge)> lies = [](auto&) { return false; };
  // While false, the leader is paused, and reports wait for it.
  bool leader_runs = true;

  void kill(const std::string& region);
  void revive(const std::string& region);
  // All observers begin anew, and know nothing.
  void restart_observers();
  void pass(std::int64_t ms);
  // Until the region has this state; returns how long it took, at most `most_ms`.
  std::int64_t until(const std::string& region, wire::RegionHealthState state, std::int64_t most_ms);
  // Another node leads from now on. It has heard the same reports.
  void change_leader();

  wire::RegionHealthVerdict verdict(const std::string& region) const;
  std::size_t changes() const { return log_.size(); }
  std::size_t changes(const std::string& region) const;
  std::string story() const;
  const HealthCheckRules& rules() const { return rules_; }
  std::int64_t now_ms() const { return now_ms_; }
  const std::vector<HealthObserverCandidate>& edges() const { return members_; }

 private:
  struct Edge {
    HealthObserverCandidate member;
    std::vector<Watching> targets;
    std::int64_t report_ms = 0;
    bool is_dead = false;
  };
  struct Heard {
    wire::ObserverHealthReport sight;
    std::int64_t at_ms = 0;
  };
  struct OnTheWay {
    std::int64_t at_ms;
    std::size_t edge;
    wire::ObserverHealthReport sight;
  };
  void set_dead(const std::string& region, bool is_dead);
  void observe(Edge& edge);
  void report(std::size_t index);
  void judge();
  ProbeResult probe(const Edge& edge, const std::string& region);

  const HealthCheckRules rules_;
  sim::Dice dice_;
  std::int64_t now_ms_ = 1'000'000;
  std::vector<HealthObserverCandidate> members_;
  std::vector<Edge> edges_;
  std::map<std::string, bool> dead_;
  std::vector<OnTheWay> on_the_way_;
  std::map<std::size_t, Heard> heard_;
  std::unique_ptr<verdicts::HealthHysteresis> judge_;
  std::map<std::string, wire::RegionHealthVerdict> verdicts_;
  std::map<std::string, std::int64_t> verdicts_ms_;
  struct Change {
    std::int64_t at_ms;
    wire::RegionHealthVerdict verdict;
  };
  std::vector<Change> log_;
};

}  // namespace meridian::health
