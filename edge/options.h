#pragma once

#include <string>

#include "config/command_line.h"
#include "lib/base/logger.h"

namespace meridian::edge {

// The command line of meridian-edge. The configuration that it names is read when the program
// starts and at each reload.
struct CommandLineFlags {
  std::string config;
  std::string listen = "127.0.0.1:8080";
  std::string origin;
  std::string admin;
  bool check = false;
  LogOptions log;
};

config::CommandLineResult<CommandLineFlags> parse_command_line(int argc, const char* const* argv);

config::CommandDescription describe_command_line();

}  // namespace meridian::edge
