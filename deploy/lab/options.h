#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/command_line.h"

namespace meridian::lab {

struct Plan {
  std::vector<std::string> regions;
  std::vector<std::string> links;  // "eu:us=40ms,jitter=5ms"
  // With a world, `regions` and `links` are empty.
  std::optional<std::string> world;  // the world's file; "": the example
  std::string state = "/run/meridian-lab";
  std::string programs;  // folder with the other programs; "": that of this one
  bool only_checks = false;
};

config::CommandLine<Plan> parse_command_line(int argc, const char* const* argv);

config::CommandText command_text();

}  // namespace meridian::lab
