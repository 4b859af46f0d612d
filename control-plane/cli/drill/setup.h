#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "config/fleet_config.h"
#include "control-plane/cli/drill/fault.h"
#include "lib/wire/json.h"

namespace meridian::drill {

// The facts about a lab's fleet that decide whether it survives a fault: what runs where, and the settings of
// the drilled site.
struct LabDeployment {
  struct Region {
    std::string name;
    std::vector<Fault> faults = {};  // that can be injected here; empty: the lab does not list them
    bool may_serve = true;           // by the site's `serve_from`
    bool has_control = false;
    bool has_name_server = false;
    std::vector<SocketAddress> anycast = {};  // that its first edge announces by BGP
    // In requests/s by the steering plan: the region's load, and the load above the capacity of the other
    // regions while this one is dead.
    double load = 0;
    double excess = 0;
  };
  struct Origin {
    std::string region;
    bool is_backup = false;
    bool is_user_app = false;  // the user's app, which lacks the generated objects of meridian-origin
  };

  std::vector<Region> regions;
  std::vector<Origin> origins;
  bool has_outside_name_server = false;  // in a location without edges
  std::string site;
  std::string shield;  // "": none
  std::size_t sites = 1;
  std::int64_t ttl_ms = 30'000;
  // The longest time from a partition to its verdict; see docs/concepts/health.md.
  std::int64_t detection_ms = 8100;
  bool has_health = true;
  bool has_origin_checks = false;
  bool has_capacities = false;     // some region has a `capacity`
  std::vector<std::string> notes;  // where the lab differs from the user's configuration

  // Returns nullptr if there is no such region.
  const Region* region_named(std::string_view name) const;
  double total_load() const;  // of all regions
};

// Combines a lab's world.json with its fleet configuration. `fleet` may be nullptr. Pure.
LabDeployment make_lab_deployment(const wire::Json& world, const config::FleetConfig* fleet);
// Reads both from the lab's state folder.
[[nodiscard]] Result<LabDeployment> read_lab_deployment(const std::string& folder);

// The time from a fault after which no client that honours the TTL should see errors. `timeout_ms` is that of
// the clients' requests.
std::int64_t recovery_limit_ms(const LabDeployment& setup, Fault fault, std::int64_t timeout_ms);

}  // namespace meridian::drill
