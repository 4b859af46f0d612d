#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace meridian::drill {

// How long a drill takes, and how much its clients ask.
struct DrillSchedule {
  std::int64_t before_ms, for_ms, after_ms;
  std::uint64_t rate;  // requests per second of each client
};
inline constexpr DrillSchedule kLabSchedule = {15'000, 60'000, 30'000, 10};
// The pace for a real fleet: steering needs minutes to move all clients, and the load goes to real servers.
inline constexpr DrillSchedule kFleetSchedule = {30'000, 600'000, 60'000, 5};
inline constexpr std::uint64_t kMaxFleetRate = 20;

// The options of a lab that the drill starts itself, as meridian-lab takes them.
struct LabOptions {
  std::string world, fleet, site;
  std::vector<std::string> origins, geo_files;
  bool is_https = false;

  // The file that describes the lab; "": the drill starts none.
  const std::string& source() const { return fleet.empty() ? world : fleet; }
};

// The options of a drill, from its command line.
struct DrillOptions {
  std::string region;
  std::string kind;  // "kill"; see Fault
  std::string lab;   // state folder of a running lab
  LabOptions own_lab;
  bool allows_idle = false;  // the region need not serve any client
  std::optional<std::int64_t> before_ms, for_ms, after_ms;
  std::optional<std::uint64_t> rate;
  std::int64_t timeout_ms = 3000;
  std::vector<std::string> paths;  // that clients ask for; empty: objects of the lab, or "/"
  std::string json_file, html_file, budget_file;
  std::string log_file;  // an access log whose traffic the clients replay in a lab
  // Options for a real fleet.
  std::string url;                        // of a site: "https://shop.example.com"
  std::vector<std::string> name_servers;  // that clients ask; empty: those of this machine
  bool is_confirmed = false;
  // Options of `drill all`.
  bool tries_all = false;
  bool only_lists = false;
  std::vector<std::string> only, skip;
  std::optional<unsigned> jobs;

  // False: the drill is for the fleet of the user's login.
  bool is_in_lab() const { return !lab.empty() || !own_lab.source().empty(); }
  DrillSchedule schedule() const {
    const DrillSchedule& usual = is_in_lab() ? kLabSchedule : kFleetSchedule;
    return {before_ms.value_or(usual.before_ms), for_ms.value_or(usual.for_ms),
            after_ms.value_or(usual.after_ms), rate.value_or(usual.rate)};
  }
};

}  // namespace meridian::drill
