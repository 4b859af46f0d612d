#pragma once

#include "config/command_line.h"
#include "config/dns_config.h"

namespace meridian::name_server {

// Parses the command line and loads the configuration file that it names.
config::CommandLineResult<config::DnsConfig> parse_command_line(int argc, const char* const* argv);

config::CommandDescription describe_command_line_options();

}  // namespace meridian::name_server
