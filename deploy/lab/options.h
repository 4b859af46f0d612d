#pragma once

#include <optional>
#include <string>
#include <vector>

#include "config/command_line.h"

namespace meridian::lab {

struct LabOptions {
  std::vector<std::string> regions;
  std::vector<std::string> links;  // "eu:us=40ms,jitter=5ms"
  // With a world or a fleet, `regions` and `links` are empty.
  std::optional<std::string> world;  // the world's file; "": the example
  std::string fleet;                 // the user's fleet configuration; "": none
  std::vector<std::string> origins;  // "[REGION=]URL"
  std::vector<std::string> geo;      // database files; empty: the installed ones
  std::string site;                  // the only site of `fleet` to serve; "": all
  bool https = false;
  std::string state = "/run/meridian-lab";
  std::string programs;  // folder with the other programs; "": that of this one
  bool only_checks = false;
};

config::CommandLine<LabOptions> parse_command_line(int argc, const char* const* argv);

config::CommandDescription command_text();

}  // namespace meridian::lab
