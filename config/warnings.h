#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "config/fleet_config.h"
#include "config/problems.h"

// Mistakes for which a configuration is not refused, because the first release accepted them.
namespace meridian::config {

// Each as "warning: file:line:column: key: what is wrong".
using Warnings = std::vector<std::string>;

// As load_edge() and load_fleet_text(). `warnings` is set if the configuration is valid.
[[nodiscard]] Result<EdgeConfig> load_edge_config(const std::string& path, Warnings& warnings);
[[nodiscard]] Result<FleetConfig> parse_fleet_config(std::string_view text, const std::string& name,
                                                     Warnings& warnings);

// As effective_config(). `warnings` is set to those of the document if the result is valid; it may be
// nullptr.
[[nodiscard]] Result<EdgeConfig> effective_config(const EdgeConfig& local, std::string_view document,
                                                  const std::string& name, const std::string& self,
                                                  const std::vector<FleetMember>& members,
                                                  Warnings* warnings);

// Adds a warning for each `client_address_header` that no trusted proxy can use.
void warn_of_unused_address_headers(const EdgeConfig& config, Diagnostics& problems);

// Returns the warnings that `places` holds, and those for rules and patterns that cannot match as meant.
// `places` is that of a load without mistakes, and is used up.
Warnings collect_rule_warnings(const std::vector<SiteConfig>& sites, Diagnostics& places);

}  // namespace meridian::config
