#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/edge_config.h"
#include "lib/base/result.h"

// The configuration that a fleet shares: one document for all edges, made of the same tables as an edge's own
// file (config/edge_config.h). `meridian config`, meridian-control and every edge read it by the functions
// below.
namespace meridian::config {

#include "config/table_members.def"

struct RolloutStageConfig {
#include "config/params/rollout_stage.def"
};
struct RolloutConfig {
#include "config/params/rollout.def"
};
struct FleetRegionConfig {
#include "config/params/fleet_region.def"
  // The loader splits `listed_addresses` into these two.
  std::vector<SocketAddress> addresses;
  std::vector<std::string> host_names;
};
struct NameServerConfig {
#include "config/params/name_server.def"
};
struct DnsRecordConfig {
#include "config/params/dns_record.def"
};
struct DnsZoneConfig {
#include "config/params/dns_zone.def"
};
struct SteeringConfig {
#include "config/params/steering.def"
};
struct FleetConfig {
#include "config/params/fleet.def"
};

#include "config/table_end.def"

// Reads and checks a document; errors as load_edge() gives them, beginning with `name`. Conditions that only
// an edge can check, such as whether a file exists, are not checked here.
[[nodiscard]] Result<FleetConfig> parse_fleet_config(std::string_view text, const std::string& name);

// An edge of the fleet, as all others know it.
struct FleetMember {
  std::string name;
  std::string region;
  SocketAddress address;  // where other edges reach it
  unsigned weight = 1;
  bool has_joined = false;  // has a valid certificate of the cluster
  // See wire::RingMember. `until_ms` is set for a draining edge.
  std::int64_t since_ms = 0;
  std::int64_t until_ms = 0;
  bool operator==(const FleetMember&) const = default;
};

// Makes the configuration that an edge runs: its own file, with sites and policy from the document, and peers
// and regions made of the members. `local` must have been checked. The result is checked as a whole,
// including files; errors name the place in the document.
[[nodiscard]] Result<EdgeConfig> effective_config(const EdgeConfig& local, std::string_view document,
                                                  const std::string& name, const std::string& self,
                                                  const std::vector<FleetMember>& members);
// The addresses that observers probe for each region, besides those of its edges: the ones that clients are
// sent to. Regions with a stand-in are left out, because the stand-in may answer at their addresses.
std::map<std::string, std::vector<SocketAddress>> probed_region_addresses(const FleetConfig& fleet);
// The host names among the regions' addresses. Observers probe them like observed_addresses().
std::map<std::string, std::vector<std::string>> region_host_names(const FleetConfig& fleet);
// Removes the peers, for an edge that is not registered in the fleet yet. The edge keeps its name.
void remove_peer_config(EdgeConfig& config);
// Does the same as effective_config() for a document that has already been read, without the checks.
void merge_fleet_config(EdgeConfig& local, const FleetConfig& fleet, const std::string& self,
                        const std::vector<FleetMember>& all);

}  // namespace meridian::config
