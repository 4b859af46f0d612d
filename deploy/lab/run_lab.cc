#include "deploy/lab/run_lab.h"

#include <sys/stat.h>

#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "deploy/lab/at_script.h"
#include "deploy/lab/command_console.h"
#include "deploy/lab/fault_injector.h"
#include "deploy/lab/lab_startup.h"
#include "deploy/lab/load_layout.h"
#include "deploy/lab/packet_router.h"
#include "deploy/lab/site_certificates.h"
#include "deploy/lab/state_folder.h"
#include "deploy/lab/world_json.h"

namespace meridian::lab {
namespace {

namespace fs = std::filesystem;

int refuse_world(const std::string& why) {
  std::fprintf(stderr, "meridian-lab: %s\n", why.c_str());
  return 1;
}

// Unblocks SIGTERM and SIGINT for its lifetime, so that they terminate the lab and all its programs at once.
class ScopedSignalUnblock {
 public:
  ScopedSignalUnblock() {
    sigemptyset(&ends_);
    for (const int signal : {SIGTERM, SIGINT}) sigaddset(&ends_, signal);
    pthread_sigmask(SIG_UNBLOCK, &ends_, nullptr);
  }
  ~ScopedSignalUnblock() { pthread_sigmask(SIG_BLOCK, &ends_, nullptr); }
  ScopedSignalUnblock(const ScopedSignalUnblock&) = delete;
  ScopedSignalUnblock& operator=(const ScopedSignalUnblock&) = delete;

 private:
  sigset_t ends_{};
};

// Sets `owns_state` once the state folder is known to hold only this lab's files.
Result<void> run(const LabLayout& layout, const LabPaths& folders, bool& owns_state) {
  auto programs = ChildProcesses::create();
  if (!programs) return Failure(programs.error());
  if (auto prepared = prepare_state_folder(folders.state); !prepared) return prepared;
  owns_state = true;
  const Result<std::vector<LabNetwork>> networks = LabNetwork::create_all(layout.network_names);
  if (!networks) return Failure(networks.error());
  if (!std::all_of(networks->begin(), networks->end(),
                   [](const LabNetwork& each) { return each.has_ipv6(); }))
    return fail(ErrorCode::kUnavailable, ErrorSource::kOperator,
                "a world needs IPv6, which is off on this machine");
  ServiceSupervisor services(layout, folders, *networks, **programs);
  const auto report_exits = [&] {
    const std::string deaths = services.collect_exit_reports();
    if (deaths.empty()) return;
    std::fprintf(stderr, "meridian-lab: %s\n", deaths.c_str());
    if (const auto written_json = services.write_world_json(); !written_json)
      std::fprintf(stderr, "meridian-lab: %s\n", written_json.error().context.c_str());
  };
  FaultInjector* running = nullptr;
  CommandConsole console(
      {[&](std::string_view line, int client) { return running->run_command(line, client); },
       [&](int client) { running->on_client_disconnected(client); }, report_exits});
  if (auto listening = console.listen(control_socket_path(folders.state)); !listening) return listening;
  PacketRouter router(*networks, layout.port());
  const Result<SiteCertificates> certificates = SiteCertificates::create(layout, folders);
  if (!certificates) return Failure(certificates.error());
  if (auto written = write_at_script(layout, folders, *networks); !written) return written;
  {
    const ScopedSignalUnblock unblocked_signals;
    if (auto begun = start_lab_services(layout, folders, router, services); !begun) return begun;
  }
  FaultInjector world(layout, router, services, *certificates);
  running = &world;
  std::printf("%s%sready\n", format_lab_summary(layout).c_str(), format_layout_notes(layout).c_str());
  std::fflush(stdout);
  console.run();
  return {};
}

}  // namespace

int run_lab(const LabOptions& plan) {
  const Result<LabLayout> layout = load_lab_layout(plan);
  if (!layout) {
    std::fprintf(stderr, "%s\n", layout.error().context.c_str());
    return 2;
  }
  if (plan.only_checks) {
    std::printf("%sthe file is valid\n", plan.fleet.empty() ? "" : format_layout_notes(*layout).c_str());
    return 0;
  }
  std::error_code error;
  const fs::path own = fs::read_symlink("/proc/self/exe", error).parent_path();
  const LabPaths folders{fs::absolute(plan.state, error).lexically_normal().string(),
                         plan.programs.empty() ? own.string() : fs::absolute(plan.programs, error).string()};
  // Keep the lab's files private, because they include tokens and keys.
  umask(077);
  setenv("MERIDIAN_LOGIN", folders.login_file().c_str(), 1);
  bool owns_state = false;
  const Result<void> done = run(*layout, folders, owns_state);
  if (plan.removes_state && owns_state) fs::remove_all(folders.state, error);
  return done ? 0 : refuse_world(done.error().context);
}

}  // namespace meridian::lab
