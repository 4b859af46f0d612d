#pragma once

#include <functional>
#include <string>
#include <vector>

#include "deploy/lab/apps.h"

namespace meridian::lab {

struct FleetLabInput {
  // The text of the user's fleet configuration, and its name for error messages.
  std::string fleet, fleet_name;
  std::string world = "{}", world_name = "the default world";
  std::vector<OriginOption> apps;
  std::string site;  // name or host of the only site to run; empty means all sites
  bool https = false;
  bool has_bird = false;
  std::function<bool(const std::string& path)> exists;  // checks whether a file referenced by a site exists
};

// Returns the layout of a lab that runs the user's fleet configuration. The adapted configuration contains no
// address outside the lab. Missing settings are added only if a lab cannot run without them. Does no I/O
// except through `exists`.
[[nodiscard]] Result<LabLayout> build_layout_for_fleet(const FleetLabInput& input);

}  // namespace meridian::lab
