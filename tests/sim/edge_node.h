#pragma once

#include <memory>
#include <string>
#include <vector>

#include "config/schema/edge_config.h"
#include "edge/control/event_log_cursor.h"
#include "edge/telemetry/access_log.h"
#include "edge/tiers/object.h"
#include "lib/stats/registry.h"
#include "tests/sim/catalogue.h"
#include "tests/sim/disk.h"
#include "tests/sim/network.h"

namespace meridian::sim {

class ControlNode;

// A meridian-edge without its kernel: a real worker with all that a request meets, the real index of purges,
// and the real follower with its journal, on a simulated network and disk. Of the cold tiers there is what
// they mean to purges: objects that outlive the process, and copies that turn up long after they were made.
class EdgeNode {
 public:
  struct Place {
    std::string name;
    std::string region;
    SocketAddress address;
  };
  // What all lives of all edges share; nothing of it says how they behave.
  struct Ground {
    Internet& internet;
    stats::MetricsRegistry& registry;
    stats::ThreadCounters& sheet;
    edge::AccessLog& log;
    std::vector<ControlNode*> control;
    const std::vector<Place>& places;  // of all edges
    std::string shield;
    SocketAddress origin;
    std::size_t purge_records = 1000;  // that the index may have before it forgets the oldest
    std::uint64_t mangle_permille = 0;
  };
  EdgeNode(const Ground& ground, Machine& machine);
  ~EdgeNode();

  void start();
  // The process is killed; with the power gone too, the disk forgets what it was not made to keep.
  void crash(bool power);
  // The process announces a clean stop and exits. Then the machine loses its power.
  void stop();
  bool is_listed_as_stopped() const;
  bool is_running() const { return running_ != nullptr; }
  Machine& machine() { return machine_; }
  SimDisk& disk() { return disk_; }
  // From now on what control planes say comes as they say it.
  void be_calm();

  // Up to where it may acknowledge now; only while it runs.
  edge::LogPosition acknowledged() const;
  // How often it has taken a node's history for another one, in all its lives.
  std::uint64_t other_histories() const;
  // A sentence when its disk does not do.
  std::string trouble() const;
  // What it has of a resource now, as a cold tier might keep it; nullptr: nothing.
  Ref<const Object> copy_of(const Resource& resource) const;
  // A cold tier turns out to have it.
  void find_again(const Ref<const Object>& object);

 private:
  struct Running;
  config::EdgeConfig config() const;

  Ground ground_;
  Machine& machine_;
  SimNetwork network_;
  SimDisk disk_;
  std::vector<Ref<const Object>> on_ssd_;  // what outlived the last life
  std::uint64_t other_histories_ = 0;      // in the lives before
  std::unique_ptr<Running> running_;
};

}  // namespace meridian::sim
