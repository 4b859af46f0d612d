#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "deploy/lab/configurations.h"
#include "deploy/lab/network.h"
#include "deploy/lab/origin_relay.h"
#include "deploy/lab/programs.h"

namespace meridian::lab {

// The running programs of a world: starts and kills them, and notices when one ends by itself. One thread.
class ServiceSupervisor {
 public:
  // All of them must outlive the object.
  ServiceSupervisor(const LabLayout& layout, const LabPaths& folders, const std::vector<LabNetwork>& networks,
                    ChildProcesses& programs)
      : layout_(layout), folders_(folders), networks_(networks), programs_(programs) {}

  // Writes the configuration and starts the program.
  [[nodiscard]] Result<void> start(const Service& service);
  [[nodiscard]] Result<void> start_all(ServiceRole job);
  bool is_running(const Service& service) const {
    return pids_.contains(service.name) || relays_.contains(service.name);
  }
  // Kills those that run, all at the same moment.
  void kill(const std::vector<const Service*>& services);
  // Does nothing if the service has no process.
  void send_signal(const Service& service, int signal) const;
  // The faults also apply after a restart of the origin.
  void set_faults(const Service& origin, const OriginFaults& faults);
  // Runs `ip` with these arguments in a network.
  [[nodiscard]] Result<void> run_ip_command(std::size_t place, std::vector<std::string> words);

  // Asks again and again until `is_there` is true. Fails when a program has ended meanwhile, or after half a
  // minute; a name server with a GeoIP database gets five minutes.
  [[nodiscard]] Result<void> wait_until_ready(const Service& service, const std::function<bool()>& is_ready);
  // Runs commands of `meridian` beside a service, all at once. Returns what each prints.
  [[nodiscard]] Result<std::vector<std::string>> run_cli_commands(
      const Service& beside, std::vector<std::vector<std::string>> commands);

  // A message about programs that have ended by themselves since the last call, with the end of their
  // logs; "" if there are none.
  std::string collect_exit_reports();
  // Writes DIR/world.json.
  [[nodiscard]] Result<void> write_world_json() const;

  const LabNetwork& network_of(const Service& service) const { return networks_[service.network_index]; }

 private:
  [[nodiscard]] Result<void> start_process(const Service& service);
  [[nodiscard]] Result<void> start_relay(const Service& origin);
  std::string log_tail(const std::string& log) const;

  const LabLayout& layout_;
  const LabPaths& folders_;
  const std::vector<LabNetwork>& networks_;
  ChildProcesses& programs_;
  std::map<std::string, pid_t> pids_;                           // of those that run, by name
  std::map<std::string, std::unique_ptr<OriginRelay>> relays_;  // of running origins, by name
  std::map<std::string, OriginFaults> origin_faults_;
};

}  // namespace meridian::lab
