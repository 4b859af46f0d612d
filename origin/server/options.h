#pragma once

#include "config/command_line.h"
#include "config/origin_server_config.h"

namespace meridian::origin {

// Reads the command line, and the file that it names; flags win over the file.
config::CommandLine<config::OriginServerConfig> parse_command_line(int argc, const char* const* argv);

config::CommandDescription command_text();

}  // namespace meridian::origin
