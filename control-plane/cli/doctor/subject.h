#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "config/control_config.h"
#include "config/dns_config.h"
#include "config/edge_config.h"
#include "control-plane/cli/doctor/ask_servers.h"
#include "control-plane/cli/doctor/machine.h"
#include "lib/wire/json.h"

namespace meridian::doctor {

// The purpose of a server that a configuration names.
enum class ServerRole : std::uint8_t { kOrigin, kControl, kMemcached, kPeer, kEtcd };

struct ConfiguredServer {
  ServerRole role = ServerRole::kOrigin;
  std::string name = {};                // "http://127.0.0.1:3000"
  std::vector<std::string> sites = {};  // of an origin: who needs it
  ServerProbe probe = {};
  ProbeResponse response = {};
};

// A configuration file of one of the programs, and what is known around it.
struct CheckContext {
  std::string file = {};
  std::string load_errors =
      {};  // why the file cannot be read. One of the programs' configurations below is present
  std::optional<config::EdgeConfig> edge = {};
  std::optional<config::ControlConfig> control = {};
  std::optional<config::DnsConfig> dns = {};
  std::optional<RunningProgram> program = {};  // that runs with the file
  ProcessLimits limits = {};                   // of that program, or of one that is started from here
  KernelInfo kernel = {};
  std::vector<ConfiguredServer> servers = {};
  std::optional<wire::Json> status = {};  // the running edge's answer at /readyz
  std::string status_error = {};
  std::vector<std::string> warnings = {};  // from loading an edge's file
};

// Reads the file, and asks the servers that it names. `programs`: those that run on this machine.
[[nodiscard]] Result<CheckContext> load_check_context(const std::string& file,
                                                      const std::vector<RunningProgram>& programs);

// The authorities of the cluster that an edge has joined, as PEM; "": it has not joined, or this user may not
// read them.
std::string read_cluster_ca_pem(const config::EdgeConfig& config);

// The servers of a configuration, each once, without answers.
std::vector<ConfiguredServer> configured_servers(const config::EdgeConfig& config);
std::vector<ConfiguredServer> configured_servers(const config::ControlConfig& config);
std::vector<ConfiguredServer> configured_servers(const config::DnsConfig& config);

}  // namespace meridian::doctor
