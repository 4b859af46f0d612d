#pragma once

#include <string>
#include <vector>

#include "config/fleet_config.h"
#include "deploy/lab/apps.h"

// Decides which server of the lab replaces each origin of the user's fleet, and in which region. Pure.
namespace meridian::lab {

// Their host numbers end where those of edges begin.
inline constexpr std::size_t kMaxFleetOrigins = 20;

struct OriginPlacement {
  std::string url;  // in the user's file; "": an app beyond the origins of the file
  std::string region;
  OriginRole role;
};

// Returns one entry for each distinct URL, in the order of the sites and their rules. `apps` and
// world.origins apply in that order. The first site never mixes apps with meridian-origins.
[[nodiscard]] Result<std::vector<OriginPlacement>> place_origins(const std::vector<config::SiteConfig>& sites,
                                                                 const config::WorldConfig& world,
                                                                 const std::vector<OriginOption>& apps,
                                                                 std::vector<std::string>& notes);

}  // namespace meridian::lab
