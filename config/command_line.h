#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/net/address.h"

namespace CLI {
class App;
}

// The parts that the command lines of all programs share.
namespace meridian::config {

// The result of a program's command line: a configuration to run with, or text to print and the exit status.
template <class Config>
struct CommandLine {
  std::optional<Config> config;
  std::string print;  // to standard output when exit_status is 0, else to standard error
  int exit_status = 0;
};

// The result when the program has nothing more to do, after --help for example.
struct CommandLineExit {
  std::string print;
  int exit_status = 0;

  template <class Config>
  operator CommandLine<Config>() const {
    return {std::nullopt, print, exit_status};
  }
};
// The result for a wrong command line: the message, and exit status 2.
CommandLineExit usage_error(std::string_view program, std::string_view message);

// Parses the arguments into the variables behind the options of `app`. Returns a result when the program
// should exit: for help, for the version, or for a mistake.
std::optional<CommandLineExit> read_command_line(CLI::App& app, int argc, const char* const* argv);

// The options and commands of a program as text, for manual pages and shell completion.
struct OptionDescription {
  std::string names;  // "--tag", "-h,--help"; of an argument without a dash its name
  std::string value;  // the value's placeholder: "FILE", "URL", "TEXT"; "" for a flag
  std::string about;
  std::vector<std::string> choices;  // allowed values; empty: any value
  bool is_required = false;
  bool may_repeat = false;
  bool is_argument = false;  // positional, without a name

  // "--tag" of "-t,--tag".
  std::string long_name() const;
  bool expects_file_path() const;
};
struct CommandDescription {
  std::string name;
  std::string about;  // one sentence
  std::string body;   // for a program: usage and further notes
  std::vector<OptionDescription> options;
  std::vector<CommandDescription> commands;
};
CommandDescription describe(const CLI::App& app);

// Parses the value of an option into `to`, if the option was given. Returns an error message, or "".
std::string parse_address_option(std::string_view option, const std::string& text, SocketAddress& to);

}  // namespace meridian::config
