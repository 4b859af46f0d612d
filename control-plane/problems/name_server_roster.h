#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/problems/clock_skew_tracker.h"
#include "control-plane/problems/fleet_problem.h"
#include "lib/wire/name_server_report.h"

namespace meridian::control {

// An entry of `steering.name_servers`.
struct DeclaredNameServer {
  std::string name = {};
  std::vector<std::string> addresses = {};  // IP addresses; empty for a name outside the fleet's zones
  bool operator==(const DeclaredNameServer&) const = default;
};

struct NameServerStatus {
  enum class State : std::uint8_t { kUp, kDead, kUnknown };
  std::string name = {};
  std::vector<std::string> addresses = {};
  State state = State::kUnknown;
  std::int64_t since_ms = 0;  // when the server entered `state`; 0 for kUnknown
};
std::string_view name_of(NameServerStatus::State state);

// The fleet's name servers and their states, from the configuration, heartbeats and outside checks.
//
// The configuration says which servers there are, so the list survives a restart of the node, and a retired
// server leaves it. A process belongs to the declared server that has one of its addresses. A process that
// belongs to none, as behind NAT, is listed by its host name. Once it is silent, it is forgotten when the
// declared servers change, or when as many processes run as are declared.
//
// The caller supplies the time: `now_ms` is monotonic, `wall_ms` is Unix time.
class NameServerRoster {
 public:
  static constexpr std::size_t kMaxProcesses = 256;
  explicit NameServerRoster(std::int64_t silence_ms) : silence_ms_(silence_ms) {}

  void set_declared(std::vector<DeclaredNameServer> declared, std::int64_t now_ms);
  // Returns the report's drains that are older than their region's last restore. They count for nothing, and
  // the name server must end them.
  std::vector<std::string> record_heartbeat(const std::string& peer_ip, wire::NameServerReport report,
                                            std::int64_t now_ms, std::int64_t wall_ms);
  // Records a registration as an observer, which is the only sign of life from an older release.
  void record_registration(const std::string& peer_ip, std::int64_t now_ms, std::int64_t wall_ms);

  // Records that an operator ended all drains of the region at `wall_ms`.
  void record_restore(const std::string& region, std::int64_t wall_ms);
  bool has_local_drain(const std::string& region) const;
  // Returns the start of the region's ramp, or 0, at each name server that reports its ramps.
  std::vector<std::int64_t> ramp_starts_ms(const std::string& region, std::int64_t now_ms) const;
  // Returns the regions that at least half of the reporting name servers drain.
  std::set<std::string> common_drains(std::int64_t now_ms) const;
  // Returns true if an operator has drained the region at any name server.
  bool has_ordered_drain(const std::string& region) const;
  // Returns the regions whose addresses resolvers have just got.
  std::set<std::string> resolved_regions(std::int64_t now_ms) const;
  // Returns the clocks of the reporting name servers, by name.
  std::map<std::string, ClockOffset> clocks(std::int64_t now_ms) const;
  bool is_declared(const std::string& ip) const;
  // Returns the name servers. Replaces the name server problems that outside checks have put into `problems`
  // with those that follow from both sources.
  std::vector<NameServerStatus> evaluate(std::vector<FleetProblem>& problems, std::int64_t now_ms);

 private:
  struct Process {
    std::string peer_ip;
    wire::NameServerReport report;
    std::int64_t heard_ms = 0;
    std::int64_t heard_wall_ms = 0;
    std::int64_t up_since_ms = 0;
    ClockOffset clock;
  };
  Process* touch_process(const std::string& key, const std::string& peer_ip, std::int64_t now_ms,
                         std::int64_t wall_ms);
  std::vector<std::string> remove_restored_drains(wire::NameServerReport& report,
                                                  std::int64_t sent_wall_ms) const;
  // A registration has no report, and may stand for a server that also sends heartbeats.
  bool sends_heartbeats(const std::string& key, const Process& process, std::int64_t now_ms) const {
    return key != process.peer_ip && !is_silent(process, now_ms);
  }
  bool is_silent(const Process& process, std::int64_t now_ms) const {
    return now_ms - process.heard_ms > silence_ms_;
  }
  // Returns the index of the declared server that the process belongs to, or declared_.size().
  std::size_t declared_index_of(const Process& process) const;
  std::string name_of_process(const Process& process) const;
  // Returns advice if processes report that may be this declared server, or any if it is empty.
  std::string describe_running_processes(std::string_view server, std::int64_t now_ms) const;
  void forget_replaced_processes(std::int64_t now_ms);
  std::vector<NameServerStatus> list_by_heartbeats(std::vector<FleetProblem>& problems,
                                                   std::int64_t now_ms) const;

  const std::int64_t silence_ms_;
  std::vector<DeclaredNameServer> declared_;
  std::int64_t declared_ms_ = 0;
  std::map<std::string, Process> processes_;
  std::map<std::string, std::int64_t> restored_at_ms_;  // by region
};

}  // namespace meridian::control
