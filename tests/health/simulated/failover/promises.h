#pragma once

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "control-plane/dns/zone.h"
#include "lib/steering/map.h"
#include "tests/health/simulated/failover/atlas.h"

namespace meridian::failover {

// What the documentation promises of maps and answers, whatever befalls regions. It knows nothing of how maps
// are made. Each function returns the first breach, or "".
class Promises {
 public:
  // Something has befallen the region, so that its clients may leave it, and return step by step.
  void disturb(const std::string& region) { disturbed_.insert(region); }
  bool is_disturbed(const std::string& region) const { return disturbed_.contains(region); }
  // Whether any region of the map has been well all the time.
  bool has_undisturbed(const steering::SteeringMap& map) const;

  // - Each client gets an address of a region, and only of those that may serve the site.
  // - Clients whose nearest region has been well all the time are not sent elsewhere, if the server's own
  //   region has been well too.
  std::string broken_by(const name_server::Zone& zone, const Edition& edition, bool is_at_fault) const;
  // The same for all areas of the world. The first map is the one that clients are used to.
  std::string broken_by(const std::shared_ptr<const steering::SteeringMap>& map);

  // Whether any client is sent to a region, although another one may serve the site.
  static std::string still_sent_to(const std::string& region, const name_server::Zone& zone,
                                   const Edition& edition);
  static std::string still_sent_to(const std::string& region, const steering::SteeringMap& map);
  // Whether any clients of sites without a fence are sent there.
  static bool serves_any(const std::string& region, const steering::SteeringMap& map);
  // Whether any clients are sent farther than to their nearest region, which may serve them.
  static std::string away_from_home(const name_server::Zone& zone, const Edition& edition);

 private:
  std::string moved(const steering::SteeringMap& map) const;

  std::set<std::string> disturbed_;
  std::shared_ptr<const steering::SteeringMap> first_;
};

// The regions whose addresses a client gets.
std::vector<std::string> regions_for(const name_server::Zone& zone, const std::string& site,
                                     const Clients& clients);

}  // namespace meridian::failover
