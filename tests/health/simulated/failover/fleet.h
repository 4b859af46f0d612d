#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "tests/health/simulated/failover/control_node.h"
#include "tests/health/simulated/failover/edges.h"
#include "tests/health/simulated/failover/log_watch.h"
#include "tests/health/simulated/failover/name_server.h"
#include "tests/health/simulated/failover/promises.h"
#include "tests/health/simulated/failover/story.h"
#include "tests/sim/etcd.h"
#include "tests/sim/world.h"

namespace meridian::failover {

// A whole fleet in simulated time: edges that observe regions and report, a control plane of three nodes that
// judges and makes maps, and name servers that answer by them. Probes, messages and the store are imitated;
// what decides is the product's own. A seed determines the whole run.
class Fleet {
 public:
  struct Shape {
    std::size_t regions = 3;  // 2 to kMostRegions
    int ttl_s = kTtlMs / 1000;
  };
  Fleet(std::uint64_t seed, const Shape& shape, bool is_verbose = false);
  ~Fleet();

  void pass(std::int64_t ms);

  // Faults, and their ends. Each tells the promises whose clients may move.
  void kill(const std::string& region);
  void part(const std::string& region);  // no packet leaves it or reaches it
  void cut(const std::string& a, const std::string& b);
  void sicken(const std::string& region);   // it answers with errors
  void silence(const std::string& region);  // the control plane and the region do not hear each other
  void heal();                              // all of these
  void revive(const std::string& region);   // after kill(), whatever else is wrong
  void lose_quorum();                       // of etcd
  void stop_leader();                       // until start_nodes()
  void start_nodes();
  void drop_edge_reports() { troubles_.drops_edge_reports = true; }
  void drain(const std::string& region, std::int64_t for_ms);
  void publish(const Edition& edition);
  void set_clock(std::size_t node, std::int64_t by_ms);
  void restart_name_server(std::size_t server);

  const Edition& edition() const { return edition_; }
  std::vector<std::string> regions() const;
  // Regions that serve clients.
  std::size_t living() const;
  // Whether regions that live do not hear each other, or the control plane.
  bool has_cuts() const { return !troubles_.cut.empty() || !troubles_.unheard.empty(); }
  // The region of the leader; "": nobody leads.
  std::string leads_from() const;
  std::size_t maps() const { return log_watch_.maps(); }
  Story& story() { return story_; }

  // Whether clients of a living name server are still sent there, or the map of the log sends them.
  std::string answers_with(const std::string& region) const;
  std::string map_with(const std::string& region) const;
  // Whether any clients have not returned to their nearest region.
  std::string away_from_home() const;

 private:
  void add_machines();
  void fill_log();
  void append(const std::string& kind, const std::string& payload);
  void tick();
  std::uint64_t send(const wire::EdgeStatusReport& report);
  void serve(std::size_t index);
  void tell(NameServer& server);
  void follow(std::size_t index);
  void set_ways();

  std::int64_t now_ms() const { return world_.now_us() / 1000; }
  Document document() const { return document_of(edition_); }

  sim::World world_;
  sim::Dice dice_;
  sim::Etcd etcd_;
  Edition edition_;
  Troubles troubles_;
  Promises promises_;
  Story story_;
  MapTexts texts_;
  LogWatch log_watch_;
  std::vector<std::unique_ptr<sim::Machine>> machines_;
  std::vector<std::unique_ptr<ControlNode>> nodes_;
  std::vector<std::unique_ptr<NameServer>> servers_;
  std::vector<std::size_t> followed_;  // by server: the node that it follows
  Edges edges_;
};

}  // namespace meridian::failover
