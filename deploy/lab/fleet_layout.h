#pragma once

#include <functional>
#include <string>
#include <vector>

#include "deploy/lab/apps.h"

namespace meridian::lab {

struct FleetLabInput {
  std::string fleet, fleet_name;  // the text of the user's fleet configuration, and its name in errors
  std::string world = "{}", world_name = "the default world";
  std::vector<OriginOption> apps;
  std::string site;  // name or host of the only site to run; "": all
  bool https = false;
  bool has_bird = false;
  std::function<bool(const std::string& path)> exists;  // for the files that sites name
};

// Returns the layout of a lab that runs the user's fleet. The adapted configuration names no address outside
// of the lab. Settings that the user's configuration lacks are added only if no lab can run without them.
// Pure, except for `exists`.
[[nodiscard]] Result<LabLayout> build_layout_for_fleet(const FleetLabInput& input);

}  // namespace meridian::lab
