#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/load/command_line.h"

namespace meridian::lab {

struct LabOptions {
  std::vector<std::string> regions;
  std::vector<std::string> links;  // --link values, such as "eu:us=40ms,jitter=5ms"

  // With --world or --fleet, `regions` and `links` are empty.
  std::optional<std::string> world;  // path of the world file; empty means the built-in example
  std::string fleet;                 // path of the user's fleet configuration; empty if there is none
  std::vector<std::string> origins;  // --origin values in the form "[REGION=]URL"
  std::vector<std::string> geo;      // GeoIP database files; empty means the installed databases
  std::string site;                  // the only site of `fleet` to serve; empty means all sites
  bool https = false;
  std::string state = "/run/meridian-lab";
  bool removes_state = false;
  std::string programs;  // directory of the other Meridian programs; empty means this program's directory
  bool only_checks = false;
};

config::CommandLineResult<LabOptions> parse_command_line(int argc, const char* const* argv);

config::CommandDescription command_text();

}  // namespace meridian::lab
