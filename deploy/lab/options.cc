#include "deploy/lab/options.h"

#include <CLI/CLI.hpp>

#include "lib/base/version.h"

namespace meridian::lab {
namespace {

constexpr std::string_view kDescription =
    "meridian-lab: runs a whole CDN on one machine, in regions with delay and packet loss between them.\n\n"
    "  meridian-lab --world\n"
    "  meridian-lab --world world.yaml --state /tmp/lab\n"
    "  meridian-lab --fleet fleet.yaml --origin eu=http://127.0.0.1:3000\n"
    "  meridian-lab --region eu --region us --region ap --link '*=90ms,jitter=5ms,loss=0.001' --link "
    "eu:us=40ms,rate=100mbit\n\n"
    "With --world the lab starts a control plane, edges, name servers, origins, and places with clients and "
    "resolvers. With --fleet the regions and sites are those of your own configuration. "
    "With --region it only creates the networks. Each region is a network namespace with a /24 "
    "network "
    "of addresses. Programs and namespaces disappear when the lab ends. The lab needs root.";

constexpr std::string_view kFooter =
    "\nCommands on standard input change the lab while it runs:\n"
    "  fault kill us-east            kill all programs of a region; also: partition, brownout,\n"
    "                                edge-kill, edge-hang, edge-drain, ipv4-loss, ipv6-loss,\n"
    "                                observer-ipv6-loss, origin-cut, errors, expired-certificate,\n"
    "                                origin-503, dns-restart, control-kill, closed-port, packet-loss,\n"
    "                                mtu-black-hole, lost-egress\n"
    "  fault port=443,loss=30% eu    a network fault by its dimensions: at, direction, packets, towards,\n"
    "                                protocol, port, family, larger-than, loss, delay, reject, on, off\n"
    "  heal us-east                  end the faults, and start again what does not run\n"
    "  link eu:us 200ms,loss=0.05    set delay, jitter, loss and rate\n"
    "  cut ap                        drop all packets from and to ap; 'eu>us' names one direction\n"
    "  heal ap                       undo cut\n"
    "  warnings                      print the network faults that have had no effect\n"
    "  show                          print the packets sent and lost in each direction\n"
    "The lab ends when standard input closes, or on SIGTERM. See docs/operate/lab.md.";

struct Flags {
  LabOptions plan;
  std::string world;
  CLI::Option* has_world = nullptr;
  std::vector<CLI::Option*> of_worlds;  // options that require --world or --fleet
};

void add_options(CLI::App& app, Flags& flags) {
  app.footer(std::string(kFooter));
  flags.has_world =
      app.add_option(
             "--world", flags.world,
             "file that describes a world (docs/reference/world.md); without a name: three regions and six "
             "places")
          ->type_name("FILE")
          ->expected(0, 1);
  CLI::Option* const fleet =
      app.add_option("--fleet", flags.plan.fleet, "fleet configuration whose regions and sites the lab runs")
          ->type_name("FILE");
  flags.of_worlds = {
      app.add_option("--origin", flags.plan.origins,
                     "your app, in place of the next origin; the app is lost when REGION is; repeatable")
          ->type_name("[REGION=]URL")
          ->allow_extra_args(false),
      app.add_option(
             "--geo", flags.plan.geo,
             "GeoIP database of the name servers; repeatable; default: the files in $MERIDIAN_GEO_DIR "
             "or /var/lib/meridian/geo")
          ->type_name("FILE")
          ->allow_extra_args(false),
      app.add_flag("--https", flags.plan.https, "serve HTTPS, with a CA that the lab creates"),
      app.add_option("--state", flags.plan.state,
                     "folder for configurations, logs and data; the lab empties it at its start")
          ->type_name("DIR")
          ->capture_default_str(),
      app.add_flag("--remove-state", flags.plan.removes_state, "remove that folder when the lab ends"),
      app.add_option("--bin", flags.plan.programs,
                     "folder of the other programs; default: that of meridian-lab")
          ->type_name("DIR"),
      app.add_flag("--check", flags.plan.only_checks, "report the mistakes in the files, and exit")};
  app.add_option("--site", flags.plan.site, "with --fleet: run only the site with this name or host")
      ->type_name("NAME")
      ->needs(fleet);
  CLI::Option* const region =
      app.add_option("--region", flags.plan.regions, "name of a region; repeat the option for each region")
          ->type_name("NAME")
          ->excludes(flags.has_world)
          ->excludes(fleet);
  app.add_option(
         "--link", flags.plan.links,
         "delay, jitter, loss and rate between regions; if several options match a link, the last one "
         "applies")
      ->type_name("WAYS=SHAPE")
      ->needs(region);
  app.set_version_flag("--version", format_version_line("meridian-lab"));
}

}  // namespace

config::CommandLineResult<LabOptions> parse_command_line(int argc, const char* const* argv) {
  Flags flags;
  CLI::App app{std::string(kDescription), "meridian-lab"};
  add_options(app, flags);
  if (auto end = config::parse_cli_arguments(app, argc, argv)) return *end;
  if (flags.has_world->count() > 0) flags.plan.world = flags.world;
  if (flags.plan.world || !flags.plan.fleet.empty()) return {std::move(flags.plan), "", 0};
  for (const CLI::Option* option : flags.of_worlds) {
    if (option->count() > 0)
      return config::usage_error("meridian-lab", option->get_name() + " requires --world or --fleet");
  }
  if (flags.plan.regions.empty())
    return config::usage_error("meridian-lab", "--region, --world or --fleet is required; see --help");
  return {std::move(flags.plan), "", 0};
}

config::CommandDescription command_text() {
  Flags flags;
  CLI::App app{std::string(kDescription), "meridian-lab"};
  add_options(app, flags);
  return config::describe_cli_command(app);
}

}  // namespace meridian::lab
