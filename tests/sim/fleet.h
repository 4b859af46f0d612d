#pragma once

#include <memory>
#include <string>
#include <vector>

#include "lib/stats/registry.h"
#include "tests/sim/control_node.h"
#include "tests/sim/edge_node.h"
#include "tests/sim/log_checker.h"
#include "tests/sim/origin.h"
#include "tests/sim/purge_checker.h"
#include "tests/sim/purger.h"
#include "tests/sim/reroute_checker.h"
#include "tests/sim/viewers.h"

namespace meridian::sim {

// What all schedules of a process share; it counts, and nobody reads the counts.
struct Grounds {
  Grounds();
  const std::unique_ptr<stats::MetricsRegistry> control;
  const std::unique_ptr<stats::MetricsRegistry> edges;
  stats::ThreadCounters& sheet;
  const std::unique_ptr<edge::AccessLog> log;
};

// One schedule: a whole fleet, what is asked of it, and what befalls it, all of it made from a seed; and what
// the checkers found in it.
class Fleet {
 public:
  struct Options {
    std::uint64_t seed = 1;
    bool verbose = false;
  };
  Fleet(const Options& options, Grounds& grounds);
  ~Fleet();

  void run();
  const Findings& findings() const { return findings_; }
  std::uint64_t story() const { return world_.story(); }
  std::uint64_t entries() const { return etcd_.all_entries().size(); }
  const PurgeChecker::Counts& counts() const { return purge_checker_->counts(); }

 private:
  static constexpr std::size_t kNodes = 3;
  static constexpr std::size_t kRegions = 3;
  void make_nodes();
  void make_edges();
  void purge_now_and_then();
  void lead_now_and_then();
  void look_now_and_then();
  void change_now_and_then();
  void find_now_and_then();
  void watch_edges();
  void let_something_happen();
  void strike_control();
  void restore_a_backup();
  void put_back(const Etcd::Contents& backup);
  void strike_edges();
  void set_origin_blocked(const std::string& region, bool is_blocked);
  void heal();
  void cut_shield_from_origin();
  void check_end();

  World world_;
  Dice dice_;
  Internet internet_;
  Findings findings_;
  Etcd etcd_;
  LogChecker log_checker_;
  RerouteChecker reroute_checker_{findings_};
  Grounds& grounds_;
  Machine outside_;
  SimNetwork outside_network_;
  SteppedLoop outside_loop_;
  std::vector<std::unique_ptr<Machine>> machines_;
  std::vector<std::unique_ptr<ControlNode>> nodes_;
  std::vector<EdgeNode::Place> places_;
  Machine origin_machine_;
  std::unique_ptr<Origin> origin_;
  std::vector<std::unique_ptr<EdgeNode>> edges_;
  std::unique_ptr<PurgeChecker> purge_checker_;
  std::unique_ptr<Purgers> purgers_;
  std::unique_ptr<Viewers> viewers_;
  std::int64_t trouble_until_us_ = 0;
  std::int64_t looks_until_us_ = 0;
  std::uint64_t leaders_writes_ = 0;
  bool was_restored_ = false;
};

}  // namespace meridian::sim
