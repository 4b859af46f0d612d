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
[[nodiscard]] Result<EdgeConfig> load_edge(const std::string& path, Warnings& warnings);
[[nodiscard]] Result<FleetConfig> load_fleet_text(std::string_view text, const std::string& name,
                                                  Warnings& warnings);

// Names the rules that can never match. `places` is that of a load without mistakes, and is used up.
Warnings warnings_of_rules(const std::vector<SiteConfig>& sites, Problems& places);

}  // namespace meridian::config
