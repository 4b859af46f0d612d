#include "deploy/lab/service_supervisor.h"

#include <poll.h>

#include <algorithm>
#include <csignal>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "deploy/lab/state_folder.h"
#include "deploy/lab/world_json.h"
#include "lib/base/clock.h"

namespace meridian::lab {
namespace {

constexpr std::int64_t kReadyTimeoutMs = 30'000;
// Longer timeout for a name server, which reads its whole GeoIP database before it is ready.
constexpr std::int64_t kGeoIpReadyTimeoutMs = 300'000;
constexpr int kPause_ms = 10;
constexpr std::size_t kShownLogBytes = 2000;

Failure not_done(std::string why) {
  return fail(ErrorCode::kUnavailable, ErrorSource::kOperator, std::move(why));
}

// Returns the Debian package that provides a third-party program.
std::string debian_package_name(const std::string& program) {
  return program == "etcd" ? "etcd-server" : program == "bird" ? "bird2" : program;
}

}  // namespace

Result<void> ServiceSupervisor::start(const LabService& service) {
  if (service.service_role != ServiceRole::kOrigin) return start_process(service);
  if (!layout_.origin_role(service).app) {
    if (auto started = start_process(service); !started) return started;
  }
  return start_relay(service);
}

Result<void> ServiceSupervisor::start_relay(const LabService& origin) {
  const std::optional<UserApp>& app = layout_.origin_role(origin).app;
  OriginRelay::Target target{{*SocketAddress::parse(origin.endpoint(kOriginBackendPort))}, false};
  if (app) target = {app->addresses, true};
  auto relay = OriginRelay::open(service_network(origin), *SocketAddress::parse(origin.endpoint(kOriginPort)),
                                 std::move(target), origin_faults_[origin.name]);
  if (!relay) return Failure(relay.error());
  relays_[origin.name] = *std::move(relay);
  return {};
}

void ServiceSupervisor::set_origin_faults(const LabService& origin, const OriginFaults& faults) {
  origin_faults_[origin.name] = faults;
  if (const auto relay = relays_.find(origin.name); relay != relays_.end()) relay->second->set_faults(faults);
}

Result<void> ServiceSupervisor::start_process(const LabService& service) {
  std::error_code ignored;
  std::filesystem::create_directory(folders_.service_dir(service), ignored);
  if (const std::string text = generate_service_config(layout_, service, folders_); !text.empty()) {
    if (auto written = replace_file_atomically(folders_.config_file(service), text); !written) return written;
  }
  std::vector<std::string> words = service_command_line(layout_, service, folders_);
  if (words[0].find('/') == std::string::npos) {
    const std::string name = words[0];
    words[0] = find_program(name);
    if (words[0].empty())
      return not_done(service.name + " needs the program " + name + "; install the package " +
                      debian_package_name(name));
  }
  const Result<pid_t> pid = programs_.start(service_network(service), words, folders_.log_file(service));
  if (!pid) return Failure(pid.error());
  pids_[service.name] = *pid;
  return {};
}

Result<void> ServiceSupervisor::start_all_with_role(ServiceRole job) {
  for (const LabService* service : layout_.find_services(job)) {
    if (auto started = start(*service); !started) return started;
  }
  return {};
}

void ServiceSupervisor::kill(const std::vector<const LabService*>& services) {
  std::vector<pid_t> pids;
  for (const LabService* service : services) {
    if (const auto running = pids_.extract(service->name)) pids.push_back(running.mapped());
  }
  programs_.kill(pids);
  for (const LabService* service : services) relays_.erase(service->name);
}

void ServiceSupervisor::send_signal(const LabService& service, int signal) const {
  if (const auto running = pids_.find(service.name); running != pids_.end()) ::kill(running->second, signal);
}

Result<void> ServiceSupervisor::wait_until_ready(const LabService& service,
                                                 const std::function<bool()>& is_ready) {
  const bool loads_database = service.service_role == ServiceRole::kNameServer && !layout_.geo.empty();
  const std::int64_t patience_ms = loads_database ? kGeoIpReadyTimeoutMs : kReadyTimeoutMs;
  const std::int64_t end_ms = system_clock().mono_ms() + patience_ms;
  while (!is_ready()) {
    if (const std::string deaths = collect_exit_reports(); !deaths.empty()) return not_done(deaths);
    if (system_clock().mono_ms() > end_ms)
      return not_done(service.name + " does not answer after " + std::to_string(patience_ms / 1000) +
                      " seconds." + read_log_tail(folders_.log_file(service)));
    poll(nullptr, 0, kPause_ms);
  }
  return {};
}

Result<std::vector<std::string>> ServiceSupervisor::run_cli_commands(
    const LabService& beside, std::vector<std::vector<std::string>> commands) {
  for (std::vector<std::string>& words : commands)
    words.insert(words.begin(), folders_.programs + "/meridian");
  const std::string log = folders_.state + "/meridian.log";
  auto outputs = programs_.run_commands(service_network(beside), commands, log);
  if (!outputs) return not_done(outputs.error().context + "." + read_log_tail(log));
  return outputs;
}

std::string ServiceSupervisor::collect_exit_reports() {
  std::string text;
  for (const ChildProcesses::ExitedProcess& end : programs_.reap_exited()) {
    const auto service =
        std::find_if(pids_.begin(), pids_.end(), [&](const auto& each) { return each.second == end.pid; });
    if (service == pids_.end()) continue;
    text += (text.empty() ? "" : "\n") + service->first + " " + end.how + "." +
            read_log_tail(folders_.state + "/" + service->first + "/log");
    relays_.erase(service->first);
    pids_.erase(service);
  }
  return text;
}

std::string ServiceSupervisor::read_log_tail(const std::string& log) const {
  std::ifstream file(log, std::ios::binary);
  std::ostringstream content;
  content << file.rdbuf();
  std::string text = std::move(content).str();
  if (text.size() > kShownLogBytes) text.erase(0, text.find('\n', text.size() - kShownLogBytes) + 1);
  while (text.ends_with('\n')) text.pop_back();
  return text.empty() ? " Its log is empty: " + log : " The end of " + log + ":\n" + text;
}

Result<void> ServiceSupervisor::write_world_json() const {
  return replace_file_atomically(
      folders_.state + "/world.json",
      format_world_json(
          layout_, folders_, [&](std::size_t place) { return networks_[place].namespace_path(); },
          [&](const LabService& service) {
            const auto running = pids_.find(service.name);
            return running == pids_.end() ? 0 : running->second;
          }));
}

}  // namespace meridian::lab
