#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "control-plane/problems/fleet_problem.h"
#include "lib/anomaly/rate_monitor.h"
#include "lib/health/client_evidence.h"
#include "lib/health/probe_state.h"

namespace meridian::control {

// The votes on a region, its traffic, and its part in the steering map. Rates are in requests/s.
struct RegionSituation {
  using Ports = std::map<health::ClientPort, wire::PathState>;  // see ClientExperience

  std::string name;
  bool is_up = true;         // by its verdict
  bool is_serving = true;    // all its edges report, and no address has a fault
  bool lacks_edges = false;  // DNS could send clients to it, but no edge has joined
  bool is_voted_ill = false;
  std::string doubt = {};  // see VoteTally
  double rate = 0;
  double map_share = 0;  // the share of all areas that DNS is known to send to it
  double planned_rate = 0;
  double capacity = 0;  // 0 means no limit
  Ports client_ports = {};
  std::map<std::string, Ports> client_ports_by_address = {};
  double failed_observer_share = 0;  // see VoteTally
  health::HealthCheckRules rules = {};
  std::set<std::string> faulty_addresses = {};  // by its verdict, for any site

  // Returns true if the votes, or the region's own clients, overrule an edge that cannot connect to it.
  bool is_cleared() const;
};

// Finds the problems of regions that move no client: doubts, vanished traffic and overload. The caller
// supplies monotonic time.
class RegionTrafficProblems {
 public:
  // Votes arrive one by one, so a doubt is reported only after this time. It ends after the same time.
  static constexpr std::int64_t kConfirmMs = 5000;

  std::vector<FleetProblem> detect(const std::vector<RegionSituation>& regions, std::int64_t now_ms);
  // Accepts the region's current traffic as usual.
  void accept_traffic(const std::string& region);

 private:
  struct Episode {
    std::int64_t first_ms = 0, last_ms = INT64_MIN;
    bool has_lasted(std::int64_t ms) const { return last_ms >= first_ms + ms; }
    bool update_and_confirm(bool is_present, std::int64_t now_ms);
  };
  struct PortHistory {
    std::deque<bool> was_steady;  // in each second since the port was first busy, with the newest in front
    std::int64_t recorded_s = 0;
    bool has_stopped = false, is_reported = false;
    Episode absence;
    bool record_and_check_busy(bool is_steady, std::int64_t now_s);
  };
  using PortHistories = std::map<health::ClientPort, PortHistory>;
  struct History {
    Episode doubt, illness, losses;
    std::string last_doubt;
    std::int64_t last_doubt_ms = 0;
    double usual_share = 0;
    PortHistories ports;
    std::map<std::string, PortHistories> ports_by_address;
    // The history is longer than the window of the edges' rates, so that one burst is not usual traffic.
    anomaly::RateMonitor rate{
        {.min_history_s = 15, .min_duration_s = kConfirmMs / 1000.0, .detects_drops = true}};

    void forget_traffic();
  };
  static bool update_and_confirm_doubt(const RegionSituation& region, std::int64_t now_ms, History& history);
  bool has_traffic_vanished(const RegionSituation& region, std::int64_t elapsed_ms, History& history) const;
  std::string describe_abandoned_ports(const RegionSituation::Ports& now,
                                       const std::vector<RegionSituation>& all,
                                       PortHistories& histories) const;
  std::string describe_abandoned_addresses(const RegionSituation& region,
                                           const std::vector<RegionSituation>& all, History& history) const;

  std::map<std::string, History> histories_;
  std::int64_t last_ms_ = 0;
};

}  // namespace meridian::control
