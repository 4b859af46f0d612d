#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "control-plane/drill/fault.h"

namespace meridian::drill {

// The duration of each drill phase, and the clients' request rate.
struct DrillSchedule {
  std::int64_t before_ms, for_ms, after_ms;
  std::uint64_t rate;  // requests per second per client
};
inline constexpr DrillSchedule kLabSchedule = {15'000, 60'000, 30'000, 10};
// Default drill schedule for a real fleet. It is longer and has a lower request rate than in a lab, because
// steering needs minutes to move all clients and the traffic hits production servers.
inline constexpr DrillSchedule kFleetSchedule = {30'000, 600'000, 60'000, 5};
inline constexpr std::uint64_t kMaxFleetRate = 20;

// The command-line options for meridian-lab, used when the drill starts its own lab process.
struct LabOptions {
  std::string world, fleet, site;
  std::vector<std::string> origins, geo_files;
  bool is_https = false;

  // Returns the file that describes the lab, or "" if the drill starts no lab.
  const std::string& lab_config_file() const { return fleet.empty() ? world : fleet; }
};

// The command-line options of a drill.
struct DrillOptions {
  std::string region;
  std::string kind;  // name of the fault, such as "kill"; see Fault
  std::string lab;   // state folder of a running lab
  LabOptions own_lab;
  std::string dimensions;  // of Fault::kNetwork
  std::vector<FurtherFault> further_faults;
  bool allows_idle = false;  // inject the fault even if the region serves no client
  std::optional<std::int64_t> before_ms, for_ms, after_ms;
  std::optional<std::uint64_t> rate;
  std::int64_t timeout_ms = 3000;
  std::vector<std::string> paths;  // request paths; if empty, the lab's generated objects or "/"
  std::string json_file, html_file, budget_file;
  std::string log_file;  // path of an access log whose requests the simulated clients replay; labs only

  // Options for a real fleet.
  std::string url;                        // site to request, such as "https://shop.example.com"
  std::vector<std::string> name_servers;  // DNS servers for the clients; if empty, this machine's
  bool is_confirmed = false;
  // Options of `meridian drill all` and `meridian drill random`.
  bool runs_trials = false;
  bool only_lists = false;
  std::vector<std::string> only, skip;
  std::optional<unsigned> jobs;
  bool draws_faults = false;
  std::optional<std::uint64_t> seed;
  std::int64_t search_ms = 600'000;
  std::optional<unsigned> count;  // number of faults to draw; if set, `search_ms` does not apply

  // Returns true for a lab drill, and false for a drill on the user's real fleet.
  bool is_lab_drill() const { return !lab.empty() || !own_lab.lab_config_file().empty(); }
  DrillSchedule schedule() const {
    const DrillSchedule& usual = is_lab_drill() ? kLabSchedule : kFleetSchedule;
    return {before_ms.value_or(usual.before_ms), for_ms.value_or(usual.for_ms),
            after_ms.value_or(usual.after_ms), rate.value_or(usual.rate)};
  }
};

}  // namespace meridian::drill
