#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "lib/health/client_evidence.h"
#include "lib/health/probe_state.h"

namespace meridian::control {

// The votes on a region, its traffic, and its part in the steering map. Rates are in requests/s.
struct RegionSituation {
  using Ports = std::map<health::ClientPort, wire::PathState>;  // see ClientExperience

  std::string name;
  bool is_up = true;         // by its verdict, which leaves it an address that gets clients
  bool is_serving = true;    // all its edges report, and no address has a fault
  bool lacks_edges = false;  // DNS could send clients to it, but no edge has joined
  bool is_voted_ill = false;
  std::string doubt = {};                          // see VoteTally
  std::vector<wire::RegionHealthVote> votes = {};  // the current ones
  double rate = 0;
  double map_share = 0;  // the share of all areas that DNS is known to send to it
  double planned_rate = 0;
  double capacity = 0;  // 0 means no limit
  Ports client_ports = {};
  std::map<std::string, Ports> client_ports_by_address = {};
  double failed_observer_share = 0;  // see VoteTally
  health::HealthCheckRules rules = {};
  std::set<std::string> faulty_addresses = {};        // by its verdict, for any site
  std::vector<std::string> sites_despite_drain = {};  // see steering::find_sites_that_need()
  bool do_probes_fail = false;                        // those of any observer, whoever is at fault
  std::int64_t ttl_ms = 0;                            // of DNS answers
  bool is_resolved = false;                           // resolvers have just got its addresses
  bool is_overloaded = false;                         // see VoteTally

  bool do_clients_suffer() const;
  // Returns true if the votes, or the region's own clients, overrule an edge that cannot connect to it.
  bool is_cleared() const;
};

}  // namespace meridian::control
