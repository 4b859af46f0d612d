#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "deploy/lab/child_processes.h"
#include "deploy/lab/configurations.h"
#include "deploy/lab/network.h"
#include "deploy/lab/origin_relay.h"

namespace meridian::lab {

// Supervises the lab's services: starts and kills them, and detects unexpected exits. Not thread-safe.
class ServiceSupervisor {
 public:
  // All arguments must outlive this object.
  ServiceSupervisor(const LabLayout& layout, const LabPaths& folders, const std::vector<LabNetwork>& networks,
                    ChildProcesses& programs)
      : layout_(layout), folders_(folders), networks_(networks), programs_(programs) {}

  // Writes the service's configuration file and starts its program.
  [[nodiscard]] Result<void> start(const LabService& service);
  [[nodiscard]] Result<void> start_all_with_role(ServiceRole job);
  bool is_running(const LabService& service) const {
    return pids_.contains(service.name) || relays_.contains(service.name);
  }
  // Kills those of the services that are running, all at once.
  void kill(const std::vector<const LabService*>& services);
  // Sends a signal to the service's process. Does nothing if the service has no process.
  void send_signal(const LabService& service, int signal) const;
  // Sets an origin's injected faults, which persist across restarts of the origin.
  void set_origin_faults(const LabService& origin, const OriginFaults& faults);

  // Polls until `is_ready` returns true. Fails if a program exits meanwhile, or after 30 seconds (five
  // minutes for a name server with a GeoIP database).
  [[nodiscard]] Result<void> wait_until_ready(const LabService& service,
                                              const std::function<bool()>& is_ready);
  // Runs `meridian` CLI commands concurrently in the network of service `beside`. Returns each command's
  // output.
  [[nodiscard]] Result<std::vector<std::string>> run_cli_commands(
      const LabService& beside, std::vector<std::vector<std::string>> commands);

  // Returns a message about the programs that exited unexpectedly since the last call, with the tail of their
  // logs, or "" if there are none.
  std::string collect_exit_reports();
  // Writes world.json, which describes the running lab, into the state directory.
  [[nodiscard]] Result<void> write_world_json() const;

  const LabNetwork& service_network(const LabService& service) const {
    return networks_[service.network_index];
  }

 private:
  [[nodiscard]] Result<void> start_process(const LabService& service);
  [[nodiscard]] Result<void> start_relay(const LabService& origin);
  std::string read_log_tail(const std::string& log) const;

  const LabLayout& layout_;
  const LabPaths& folders_;
  const std::vector<LabNetwork>& networks_;
  ChildProcesses& programs_;
  std::map<std::string, pid_t> pids_;  // running processes, keyed by service name

  // Relays of the running origins, keyed by service name.
  std::map<std::string, std::unique_ptr<OriginRelay>> relays_;
  std::map<std::string, OriginFaults> origin_faults_;
};

}  // namespace meridian::lab
