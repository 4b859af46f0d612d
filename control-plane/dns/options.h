#pragma once

#include <optional>

#include "config/load/command_line.h"
#include "config/schema/dns_config.h"
#include "control-plane/dns/drain_command.h"
#include "control-plane/dns/join_setup.h"

namespace meridian::name_server {

// Parses the command line and loads the configuration file that it names. Sets `join` if there is a join
// token.
config::CommandLineResult<config::DnsConfig> parse_command_line(int argc, const char* const* argv,
                                                                std::optional<DnsJoinPlan>& join,
                                                                std::optional<DrainCommand>& drain);

config::CommandDescription describe_command_line_options();

}  // namespace meridian::name_server
