#pragma once

#include <string>
#include <vector>

#include "config/fleet_config.h"
#include "lib/base/result.h"
#include "lib/geo/locator.h"

// A fleet's document as a file, for commands that need no control plane.
namespace meridian::cli {

// `file`: "-" stands for standard input.
[[nodiscard]] Result<std::string> read_config_file(const std::string& file);
// The name of the file in messages.
std::string file_display_name(const std::string& file);
// Errors name the file.
[[nodiscard]] Result<config::FleetConfig> parse_fleet_config(const std::string& text,
                                                             const std::string& file);
[[nodiscard]] Result<config::FleetConfig> read_fleet_config(const std::string& file);

// The site that serves a host; nullptr: none does.
const config::SiteConfig* site_of_host(const config::FleetConfig& fleet, const std::string& host);
// An error names the sites that there are.
[[nodiscard]] Result<const config::SiteConfig*> site_named(const config::FleetConfig& fleet,
                                                           const std::string& name);

// A locator for the places of the document and these database files.
[[nodiscard]] Result<geo::Locator> build_geo_locator(const config::FleetConfig& fleet,
                                                     const std::vector<std::string>& databases);

}  // namespace meridian::cli
