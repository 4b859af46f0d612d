#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "control-plane/log/cluster_state.h"
#include "edge/control/event_log_cursor.h"
#include "lib/wire/purge.h"
#include "tests/sim/catalogue.h"
#include "tests/sim/etcd.h"
#include "tests/sim/log_checker.h"
#include "tests/sim/origin.h"
#include "tests/sim/viewers.h"

namespace meridian::sim {

// Holds edges to promise 6 of docs/architecture.md, as whoever looks at them from outside can: it knows when
// each purge was in the log, when each edge acknowledged it, when the origin was asked for each of its
// answers, and what was served to whom.
//
// An answer that the origin was asked for before a purge was in the log was begun before that purge, whatever
// the edges make of it. Who asks an edge after its acknowledgement must not get it. The same
// holds from the moment at which the log has both the purge and the clean stop of the edge.
class PurgeChecker {
 public:
  struct Counts {
    std::uint64_t served = 0;
    std::uint64_t hits = 0;          // that no origin was asked for
    std::uint64_t after_purge = 0;   // of resources that a purge had matched by then
    std::uint64_t acknowledged = 0;  // purges, by edges
    std::uint64_t after_stop = 0;    // responses of an edge that lacked entries from the time of its stop
  };
  PurgeChecker(World& world, const Etcd& etcd, const Origin& origin, Findings& findings, std::size_t edges)
      : world_(world), etcd_(etcd), origin_(origin), findings_(findings), edges_(edges) {}

  // What an edge says to have applied now.
  void look_at(std::size_t edge, const std::string& name, const edge::LogPosition& applied);
  // The log lost what came behind this entry. What edges have acknowledged of that they owe all the same;
  // what they acknowledge from now on counts once an era has begun that is later than all before: where
  // clocks lie that may not be the first one.
  void on_put_back(std::uint64_t seq);
  void on_served(const Served& served);
  // Nothing happens any more.
  void at_end();
  const Counts& counts() const { return counts_; }

 private:
  struct Purged {
    std::uint64_t seq = 0;
    std::int64_t committed_us = 0;
    wire::PurgeMode mode = wire::PurgeMode::kHard;
    std::uint64_t resources = 0;  // a bit for each that it matches
  };
  struct Acknowledged {
    std::uint64_t seq = 0;
    std::int64_t at_us = 0;
  };
  // What an edge has acknowledged, and the log has lost.
  struct Owed {
    Purged purge;
    std::int64_t since_us = 0;
  };
  struct Edge {
    std::vector<Acknowledged> acknowledged;  // by seq and time
    std::uint64_t now = 0;                   // what it says now, which may be less
    std::vector<Owed> owed;
    std::vector<Acknowledged> excused;  // the entries whose receipts do not wait for this edge
  };
  void read_log();
  void excuse_stopped_edges(std::uint64_t seq);
  void check_purges(const Served& served, const Origin::Answer& answer);
  // False: it was served and is not to be.
  bool check_purge(const Served& served, const Origin::Answer& answer, const Purged& purge);
  bool is_of_the_log(const edge::LogPosition& position) const;
  static std::uint64_t last_seq_before(const std::vector<Acknowledged>& all, std::int64_t at_us);

  World& world_;
  const Etcd& etcd_;
  const Origin& origin_;
  Findings& findings_;
  std::vector<Edge> edges_;
  std::vector<Purged> purges_;
  std::vector<std::uint64_t> chains_;  // behind each entry
  control::ClusterState state_;        // behind the last entry that was read
  bool was_put_back_ = false;
  bool awaits_era_ = false;
  std::uint64_t latest_era_ = 0;  // of all that there were when a backup was put back
  std::uint64_t least_ = 0;       // acknowledgements before this entry say nothing
  std::uint64_t read_ = 0;
  Counts counts_;
};

}  // namespace meridian::sim
