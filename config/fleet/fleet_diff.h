#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "config/schema/fleet_config.h"

namespace meridian::config {

// One key whose value differs between two configurations. An absent value is "".
struct ConfigKeyChange {
  // Dotted key within the changed section: "cache.default_ttl", "origins[http://10.0.0.1].weight".
  std::string key;
  std::string before;
  std::string after;
  bool operator==(const ConfigKeyChange&) const = default;
};

enum class ChangeKind : std::uint8_t { kAdded, kRemoved, kChanged };
std::string_view name_of(ChangeKind kind);

// The differences in one section of the fleet configuration.
struct FleetConfigChange {
  // The section: "site", "region", "places", "peers", "health", "acme", "rollout" or "steering".
  std::string part;
  std::string name;  // name of the site or region
  ChangeKind kind = ChangeKind::kChanged;
  // The changed keys of the section. For an added section, only the keys that differ from their defaults.
  std::vector<ConfigKeyChange> keys;
  bool is_over_budget = false;  // true if `keys` is empty because comparing them takes too much work
};

// Returns the differences between two fleet configurations, by site and key. Sites and regions are matched by
// name, in any order. Values are compared semantically: `60s` equals `1m`, and a default equals the same
// explicit value.
std::vector<FleetConfigChange> diff_fleet_configs(const FleetConfig& before, const FleetConfig& after);

// Returns true if the changes affect edges. A change to `rollout` alone does not.
bool changes_affect_edges(const std::vector<FleetConfigChange>& changes);
// Returns true if the changes affect the edges of `region`.
bool changes_affect_region(const std::vector<FleetConfigChange>& changes, const std::string& region);

}  // namespace meridian::config
