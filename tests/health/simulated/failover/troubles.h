#pragma once

#include <algorithm>
#include <set>
#include <string>
#include <utility>

namespace meridian::failover {

// What is wrong in a simulated fleet, by the names of regions.
struct Troubles {
  std::set<std::string> dead;     // nothing runs there
  std::set<std::string> apart;    // no packet leaves the region or reaches it
  std::set<std::string> ill;      // its edges answer with errors
  std::set<std::string> unheard;  // the control plane hears nothing from there, and sends nothing
  std::set<std::pair<std::string, std::string>> cut;  // ways between two, the smaller name first
  bool drops_edge_reports = false;
  bool has_no_quorum = false;  // etcd decides nothing, although all nodes of the control plane run

  bool is_open(const std::string& a, const std::string& b) const {
    if (a == b) return true;
    return !apart.contains(a) && !apart.contains(b) && !cut.contains(std::minmax(a, b));
  }
  bool reaches_control(const std::string& from, const std::string& node) const {
    return is_open(from, node) && !unheard.contains(from);
  }
  // Whether clients elsewhere get answers from there.
  bool serves(const std::string& region) const { return !dead.contains(region) && !apart.contains(region); }
};

}  // namespace meridian::failover
