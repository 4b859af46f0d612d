#include "edge/options.h"

#include <CLI/CLI.hpp>

#include "lib/base/version.h"

namespace meridian::edge {
namespace {

constexpr std::string_view kDescription =
    "meridian-edge: a caching reverse proxy.\n\n"
    "  meridian-edge --listen 127.0.0.1:8080 --origin http://127.0.0.1:3000\n"
    "  meridian-edge --config edge.yaml\n";

constexpr std::string_view kFooter =
    "\nSignals: SIGHUP reloads the configuration. SIGUSR1 reopens the access log. SIGTERM and SIGINT finish "
    "running requests and end the "
    "program; a second one ends it at once. SIGUSR2 starts a new process, which takes over, and then ends "
    "this one.\n"
    "The program prints its addresses as 'listening on ADDRESS:PORT' and 'admin on ADDRESS:PORT'. See "
    "docs/start/app.md.";

void add_options(CLI::App& app, CommandLineFlags& flags) {
  app.footer(std::string(kFooter));
  auto* file = app.add_option("--config", flags.config,
                              "Configuration file (YAML); docs/reference/configuration.md lists all keys");
  auto* listen =
      app.add_option("--listen", flags.listen, "Address and port to listen on, if there is no --config")
          ->capture_default_str();
  auto* origin = app.add_option("--origin", flags.origin,
                                "Url of the origin, if there is no --config, such as http://127.0.0.1:3000");
  auto* admin = app.add_option(
      "--admin", flags.admin, "Address and port for /metrics, /healthz and /readyz, if there is no --config");
  for (CLI::Option* option : {listen, origin, admin}) option->excludes(file);
  app.add_flag("--check", flags.check, "Check the configuration, print all mistakes, and exit");
  config::add_log_options(app, flags.log);
  app.set_version_flag("--version", format_version_line("meridian-edge"));
}

}  // namespace

config::CommandLineResult<CommandLineFlags> parse_command_line(int argc, const char* const* argv) {
  CommandLineFlags flags;
  CLI::App app{std::string(kDescription), "meridian-edge"};
  add_options(app, flags);
  if (const auto end = config::parse_cli_arguments(app, argc, argv)) return *end;
  if (flags.config.empty() && flags.origin.empty())
    return config::usage_error("meridian-edge", "set --config FILE or --origin URL; see --help");
  return {flags, "", 0};
}

config::CommandDescription describe_command_line() {
  CommandLineFlags flags;
  CLI::App app{std::string(kDescription), "meridian-edge"};
  add_options(app, flags);
  return config::describe_cli_command(app);
}

}  // namespace meridian::edge
