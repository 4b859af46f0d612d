#pragma once

#include <string>

#include "config/command_line.h"
#include "config/control_config.h"

namespace meridian::control {

struct CommandLine : config::CommandLine<config::ControlConfig> {
  std::string restore;  // not empty: the backup to restore; the node is not to serve
};
// Reads the command line, and the file that it names; flags win over the file.
CommandLine parse_command_line(int argc, const char* const* argv);

config::CommandDescription command_text();

}  // namespace meridian::control
