#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "lib/probe/host_filter.h"
#include "lib/probe/probed_site_index.h"
#include "lib/wire/verdict.h"

namespace meridian::probe {

// Finds the sites of the observer's configuration that one address does not have. Does no I/O.
//
// Configurations differ during every roll-out, which must not move the clients of a working site. So an edge
// that follows its control plane lacks a site only if it has none of its hosts. A detached edge will not
// catch up: it needs every host, and fails as a whole if it lacks more sites than can be listed.
class MissingSiteDetector {
 public:
  static constexpr std::size_t kMaxListed = 32;

  // A site counts once two consecutive filters lack it, because the observer may get a version first.
  void compare(const ProbedSiteIndex& index, const std::string& region, const HostFilter& hosts,
               bool is_detached);
  // Counts at once the sites of which a detached edge's last filter has no host. They have no clients there
  // yet.
  void add_new_sites(const ProbedSiteIndex& index, const std::string& region, const HostFilter& hosts);
  bool lacks_any_site() const { return !last_.empty(); }
  void append_faults(const std::string& address, std::vector<wire::AddressFault>& to) const;

 private:
  std::set<std::string> last_;  // the sites that the last filter lacks
  std::vector<std::string> confirmed_;
  bool is_detached_ = false;
};

}  // namespace meridian::probe
