#include "control-plane/dns/options.h"

#include <CLI/CLI.hpp>

#include "config/load/service_options.h"
#include "config/warnings/geo_warnings.h"
#include "config/warnings/machine_warnings.h"
#include "lib/base/clock.h"
#include "lib/base/version.h"

namespace meridian::name_server {
namespace {

constexpr std::string_view kDescription =
    "meridian-dns: tells clients the addresses of the region that serves them best.\n\n"
    "  meridian-dns --join TOKEN\n"
    "  meridian-dns --config dns.yaml\n"
    "  dig @192.0.2.53 shop.cdn.example.test\n";

constexpr std::string_view kFooter =
    "\nSignals: SIGTERM and SIGINT exit; SIGHUP reads the fleet's document and the secret for cookies "
    "again.\n"
    "The program prints its addresses as 'listening on ADDRESS:PORT' and 'admin on ADDRESS:PORT'. See "
    "docs/operate/dns.md.";

struct Flags {
  std::string file;
  std::string drain, undrain;
  DnsJoinFlags joining;
  bool drains_at_once = false;
  bool check = false;
  LogOptions log;
};

void add_options(CLI::App& app, Flags& flags) {
  app.footer(std::string(kFooter));
  config::add_service_option(app);
  app.add_option("--config", flags.file, "configuration file (docs/reference/dns.md)");
  config::add_join_options(app, flags.joining.join);
  app.add_option(
         "--listen", flags.joining.listen,
         "with --join: address and port to answer at; repeatable; default: port 53 of its address on the "
         "route to the control plane")
      ->allow_extra_args(false);
  app.add_option("--admin", flags.joining.admin,
                 "with --join: address and port for /metrics, /healthz and /readyz");
  app.add_flag("--check", flags.check,
               "check the configuration and the document that it names, print their errors, and exit");
  app.add_option("--drain", flags.drain,
                 "drain a region at the name server that --config or --data names, without the control "
                 "plane, and exit")
      ->type_name("REGION");
  app.add_flag("--now", flags.drains_at_once, "with --drain: move all clients in one step")->needs("--drain");
  app.add_option("--undrain", flags.undrain, "end such a drain, and exit")
      ->type_name("REGION")
      ->excludes("--drain");
  config::add_log_options(app, flags.log);
  app.set_version_flag("--version", format_version_line("meridian-dns"));
}

std::string dns_machine_warnings(const config::DnsConfig& config) {
  config::MachineWarnings warnings;
  for (std::size_t i = 0; i < config.listen.size(); ++i)
    warnings.check_listen_address("listen[" + std::to_string(i) + "].address", config.listen[i].address);
  warnings.check_listen_address("admin", config.admin);
  if (config.control) warnings.check_data_folder("control.data", config.control->data_folder);
  return warnings.text();
}

// Implements --check. Unusable GeoIP files produce only warnings, because the node can start without them.
config::CommandLineResult<config::DnsConfig> check_config_files(const config::DnsConfig& config) {
  const config::GeoFileInspection files = config::inspect_geo_files(config.geo, system_clock().wall_ms());
  std::vector<std::string> warnings = files.all_messages();
  if (!config.fleet_file.empty()) {
    const Result<config::FleetZoneConfig> zone_config = config::load_fleet_zone_config(config.fleet_file);
    if (!zone_config) return {std::nullopt, zone_config.error().context + "\n", 2};
    warnings.insert(warnings.end(), zone_config->warnings.begin(), zone_config->warnings.end());
    for (std::string& warning : config::steering_geo_warnings(zone_config->fleet, config.geo, files.coverage))
      warnings.push_back(std::move(warning));
  }
  std::string text = dns_machine_warnings(config);
  for (const std::string& warning : warnings) text += warning + "\n";
  return {std::nullopt, text + "the configuration is valid\n", 0};
}

}  // namespace

config::CommandLineResult<config::DnsConfig> parse_command_line(int argc, const char* const* argv,
                                                                std::optional<DnsJoinPlan>& join,
                                                                std::optional<DrainCommand>& drain) {
  Flags flags;
  CLI::App app{std::string(kDescription), "meridian-dns"};
  add_options(app, flags);
  if (auto end = config::parse_cli_arguments(app, argc, argv)) return *end;
  if (const auto end = config::exec_service_installer(app)) return *end;
  if (app.count("--drain") + app.count("--undrain") > 0) {
    if (flags.check) return config::usage_error("meridian-dns", "--check cannot be combined with a drain");
    const auto kind = flags.undrain.empty() ? std::optional(wire::Drain{flags.drains_at_once}) : std::nullopt;
    drain = {flags.drain + flags.undrain, kind, flags.file, flags.joining.join.data_folder};
    return {std::nullopt, "", 0};
  }
  const bool joins = config::has_join_token(flags.joining.join);
  std::string option = config::first_join_option(flags.joining.join);
  for (const char* const name : {"--listen", "--admin"}) {
    if (app.count(name) > 0) option = name;
  }
  if (!joins && (flags.file.empty() || !option.empty()))
    return config::usage_error(
        "meridian-dns",
        (option.empty() ? "--config is required without --join" : option + " needs --join") + "; see --help");
  const auto complete = [&](config::DnsConfig& config) -> Result<void> {
    Result<DnsJoinPlan> plan = complete_dns_config(flags.joining, config);
    if (!plan) return Failure(plan.error());
    join = *std::move(plan);
    return {};
  };
  Result<config::DnsConfig> loaded =
      joins ? config::load_joining_dns_config(flags.file, complete) : config::load_dns_config(flags.file);
  if (!loaded) return {std::nullopt, loaded.error().context + "\n", 2};
  if (!flags.check) return {*std::move(loaded), "", 0, flags.log};
  return check_config_files(*loaded);
}

config::CommandDescription describe_command_line_options() {
  Flags flags;
  CLI::App app{std::string(kDescription), "meridian-dns"};
  add_options(app, flags);
  return config::describe_cli_command(app);
}

}  // namespace meridian::name_server
