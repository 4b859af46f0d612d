#include <csignal>
#include <cstdio>
#include <set>

#include "deploy/lab/command_console.h"
#include "deploy/lab/options.h"
#include "deploy/lab/packet_router.h"
#include "deploy/lab/run_lab.h"
#include "lib/base/crash_report.h"

namespace {

using namespace meridian;

// Maximum number of regions: each needs one /24, from 198.18.1.0/24 to 198.18.254.0/24.
constexpr std::size_t kMaxRegions = 254;

int refuse(const std::string& why) {
  std::fprintf(stderr, "meridian-lab: %s\n", why.c_str());
  return 2;
}

// Runs only the region networks and their links, without any services.
int run_networks(const lab::LabOptions& plan) {
  if (plan.regions.size() > kMaxRegions) return refuse("a lab can have at most 254 regions");
  std::set<std::string> names;
  for (const std::string& name : plan.regions) {
    if (name.empty() || name.find_first_of(":>*= ") != name.npos || !names.insert(name).second) {
      return refuse("--region '" + name + "': expected a unique name without : > * = and spaces");
    }
  }
  const Result<std::vector<lab::LabNetwork>> regions = lab::LabNetwork::create_all(plan.regions);
  if (!regions) return refuse(regions.error().context);
  lab::PacketRouter* running = nullptr;
  lab::CommandConsole console(
      {[&](std::string_view line, int) { return running->run_command(line); }, {}, {}});
  lab::PacketRouter router(*regions);
  running = &router;
  for (std::string link : plan.links) {
    if (const std::size_t equals = link.find('='); equals != link.npos) link[equals] = ' ';
    const Result<std::string> done = router.run_command("link " + link);
    if (!done) return refuse("--link: " + done.error().context);
  }
  for (const lab::LabNetwork& region : *regions) {
    std::printf("region %s: %s, nsenter --net=%s COMMAND\n", region.name().c_str(),
                lab::lab_ipv4_prefix(region.index()).c_str(), region.namespace_path().c_str());
  }
  std::printf("ready\n");
  std::fflush(stdout);
  console.run();
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  meridian::install_crash_report("meridian-lab");
  // Ignore SIGPIPE, because the reader of the lab's output may have exited.
  std::signal(SIGPIPE, SIG_IGN);
  const auto line = lab::parse_command_line(argc, argv);
  if (line.config)
    return line.config->regions.empty() ? lab::run_lab(*line.config) : run_networks(*line.config);
  std::fputs(line.output_text.c_str(), line.exit_status == 0 ? stdout : stderr);
  return line.exit_status;
}
