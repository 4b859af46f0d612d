#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/load/diagnostics.h"
#include "config/schema/fleet_config.h"

// Warnings are configuration mistakes that do not cause rejection, because the first release accepted them.
namespace meridian::config {

// Configuration warnings, each formatted as "warning: file:line:column: key: message".
using Warnings = std::vector<std::string>;

// These overloads of load_edge_config() and parse_fleet_config() also report warnings. They set `warnings`
// only if the configuration is valid.
[[nodiscard]] Result<EdgeConfig> load_edge_config(const std::string& path, Warnings& warnings);
[[nodiscard]] Result<FleetConfig> parse_fleet_config(std::string_view text, const std::string& name,
                                                     Warnings& warnings);

// Like parse_fleet_config(), with the work budgets of a document that has not been accepted yet.
[[nodiscard]] Result<FleetConfig> parse_new_fleet_config(std::string_view text, const std::string& name);

// Overload of build_effective_edge_config() that also sets `warnings` (may be nullptr) to the fleet
// configuration's warnings if the result is valid.
[[nodiscard]] Result<EdgeConfig> build_effective_edge_config(const EdgeConfig& local,
                                                             std::string_view fleet_config_text,
                                                             const std::string& name, const std::string& self,
                                                             const std::vector<FleetMember>& members,
                                                             Warnings* warnings);

// Adds a warning for each `client_address_header` that has no effect because no `trusted_proxies` are
// configured.
void warn_unused_client_ip_headers(const EdgeConfig& config, Diagnostics& problems);

// Returns the warnings that loading recorded in `places`, plus warnings for rules and patterns that cannot
// match as intended. `places` must hold no errors. This call modifies it, so do not use it afterwards.
Warnings collect_rule_warnings(const std::vector<SiteConfig>& sites, Diagnostics& places);

}  // namespace meridian::config
