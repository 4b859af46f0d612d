#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "tests/health/faults/topology.h"

namespace meridian::faults {

inline constexpr std::int64_t kNeverMs = 1'000'000'000;
// Clients must get a working address this soon. Their cached answers then expire within the TTL.
inline constexpr std::int64_t kFailoverMs = 30'000;
inline constexpr std::size_t kSmallPacketBytes = 60, kFullPacketBytes = 1500;

enum class Protocol : std::uint8_t { kTcp, kUdp };

// A connection, or a datagram and its reply.
struct Flow {
  HostId client = 0, server = 0;
  std::uint16_t port = 0;
  Family family = Family::kIpv4;
  Protocol protocol = Protocol::kTcp;
};
enum class Sender : std::uint8_t { kClient, kServer };

// The effect of faults on one packet.
struct Impairment {
  double loss = 0;
  std::int64_t delay_ms = 0;
  bool rejects = false;  // the sender gets a reset
};

struct Fault {
  std::int64_t start_ms = 0, end_ms = kNeverMs;
  HostSet where;
  std::string text;
  bool is_active(std::int64_t at_ms) const { return start_ms <= at_ms && at_ms < end_ms; }
};

// Has the dimensions of `meridian drill region --network`.
struct NetworkFault : Fault {
  HostSet towards;
  bool hits_inbound = true, hits_outbound = true;  // by the side that opens the connection
  bool hits_received = true, hits_sent = true;     // by the direction of the packet
  std::optional<Protocol> protocol;
  std::optional<std::uint16_t> port;
  std::optional<Family> family;
  std::size_t larger_than_bytes = 0;
  Impairment effect;
  std::int64_t on_ms = 0, off_ms = 0;  // the phases of a fault that flaps
  bool is_paused(std::int64_t at_ms) const {
    return off_ms > 0 && (at_ms - start_ms) % (on_ms + off_ms) >= on_ms;
  }
  bool hits(const Flow& flow, Sender sender, std::size_t bytes) const;
};

enum class ProgramState : std::uint8_t {
  kRunning,
  kUnconfigured,  // runs, but has lost the fleet configuration
  kOutdated,      // runs the previous version of the configuration
  kHung,          // the kernel still accepts connections
  kNeverStarted,
  kKilled,
  kRestarting,  // down for some seconds
  kRestored,    // down for some seconds, after which the log is a backup from before the faults
};
inline bool has_process(ProgramState state) { return state <= ProgramState::kHung; }
inline bool responds(ProgramState state) { return state < ProgramState::kHung; }

struct ProgramFault : Fault {
  ProgramState state = ProgramState::kKilled;
};

// The unit is the usual demand of one region's clients.
struct RegionLoad {
  double capacity = 1, demand = 1;
};

// A fleet and everything that happens to it.
struct Schedule {
  // By this time a fleet has started and collected its first probe results.
  static constexpr std::int64_t kWarmMs = 14'000;

  Topology fleet;
  std::vector<NetworkFault> network_faults;
  std::vector<ProgramFault> program_faults;
  std::vector<RegionLoad> loads;  // if not empty, LoadModel sets the delay of one network fault for each
  std::int64_t end_ms = 0;        // when the run ends, or the faults if `heals`
  std::int64_t failover_ms = kFailoverMs;
  bool heals = false;
  bool is_quiet = false;  // an edge gets one request in `quiet_period_s`, too few to judge a port by
  std::uint64_t quiet_period_s = 2;
  bool is_busy = false;  // an edge's requests follow the answers, at 160 a second for one region's clients
  // Three in four requests are cache hits, and clients give up on a hanging miss before the edge does.
  bool has_hits = false;
  bool judges_edges = false;  // the edges count votes as they do without a leader; see EdgeOracle
  // If set, the address of a killed edge accepts connections, and answers with this status. 0 closes them.
  std::optional<int> balancer_status;
  std::optional<std::size_t> last_region;  // it still serves its cache, and no other region serves anything
  // From this time, `last_region` must have all clients. If it is set, its own may be elsewhere until then.
  std::optional<std::int64_t> takeover_ms;
  // A region, and the time from which it must be in no answer.
  std::optional<std::pair<std::size_t, std::int64_t>> must_leave;
  std::optional<std::size_t> culprit;  // if set, the only fault is in this region, and no other may be blamed
  std::optional<std::size_t> drained;  // an operator drains this region at kWarmMs, in one step

  Impairment impairment(const Flow& flow, Sender sender, std::size_t bytes, std::int64_t at_ms) const;
  ProgramState state_of(HostId host, std::int64_t at_ms) const;
  // Returns true if a fault starts or ends at this time.
  bool changes_at(std::int64_t at_ms) const;
  // Returns the schedule as the oracle grades it, with heavy packet loss in place of flapping.
  Schedule averaged() const;
  std::string describe() const;
};

// Faults start and end at multiples of this.
inline constexpr std::int64_t kScheduleStepMs = 250;
Schedule draw_schedule(std::uint64_t seed);
// Draws like draw_schedule(), but the faults that last until the end last ten minutes longer.
Schedule draw_long_schedule(std::uint64_t seed);
// Draws like draw_schedule(), but one lasting fault in a region that has no origin.
Schedule draw_single_fault_schedule(std::uint64_t seed);
// Draws like draw_single_fault_schedule(), but some time after the drain of any region.
Schedule draw_drained_schedule(std::uint64_t seed);
// Draws like draw_schedule(), but edges are killed behind load balancers.
Schedule draw_balancer_schedule(std::uint64_t seed);
// Draws a quiet fleet with one region that can accept or open no new connections, as when its table of
// connections is full. The lasting flows to control nodes and between name servers go on.
Schedule draw_new_connections_schedule(std::uint64_t seed);
// Draws one network fault that loses all packets for some seconds, and then pauses for at most as long.
Schedule draw_flapping_schedule(std::uint64_t seed);
// Draws the same with outages of 4 to 8 s, and pauses of up to four times that. The time for the failover
// counts from the second outage.
Schedule draw_intermittent_schedule(std::uint64_t seed);
// Draws three to five regions that are killed or cut off one after another. The first may stay down. Each
// failover must be as quick as the manual says of a single one.
Schedule draw_successive_schedule(std::uint64_t seed);
// The same in a large fleet, with each loss less than 2 s after the end of the last, as in bench/failover.
Schedule draw_back_to_back_schedule(std::uint64_t seed);
// Draws three to five regions. The one with the origin is cut off, and all others but one lose their edges.
Schedule draw_last_region_schedule(std::uint64_t seed);
// Draws one of three sequences, in which a first fault hides the second. A region with a name server loses
// the rest of the fleet, and then the origin or its edges. Or the origin is lost, and then that region.
Schedule draw_sequence_schedule(std::uint64_t seed);
// Draws two regions. The one with the origin loses so many packets that only the other's cache serves well.
Schedule draw_lossy_origin_schedule(std::uint64_t seed);
// Draws two regions. One loses some packets. The other, which has no origin, is later cut off or killed.
Schedule draw_lossy_survivor_schedule(std::uint64_t seed);

}  // namespace meridian::faults
