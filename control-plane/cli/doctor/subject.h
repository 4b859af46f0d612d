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
enum class Use : std::uint8_t { kOrigin, kControl, kMemcached, kPeer, kEtcd };

struct NamedServer {
  Use use = Use::kOrigin;
  std::string name = {};                // "http://127.0.0.1:3000"
  std::vector<std::string> sites = {};  // of an origin: who needs it
  Question question = {};
  Answer answer = {};
};

// A configuration file of one of the programs, and what is known around it.
struct Subject {
  std::string file = {};
  std::string mistakes =
      {};  // why the file cannot be read. One of the programs' configurations below is present
  std::optional<config::EdgeConfig> edge = {};
  std::optional<config::ControlConfig> control = {};
  std::optional<config::DnsConfig> dns = {};
  std::optional<Program> program = {};  // that runs with the file
  Limits limits = {};                   // of that program, or of one that is started from here
  Kernel kernel = {};
  std::vector<NamedServer> servers = {};
  std::optional<wire::Json> status = {};  // the running edge's answer at /readyz
  std::string why_no_status = {};
  std::vector<std::string> warnings = {};  // from loading an edge's file
};

// Reads the file, and asks the servers that it names. `programs`: those that run on this machine.
[[nodiscard]] Result<Subject> look_at_file(const std::string& file, const std::vector<Program>& programs);

// The authorities of the cluster that an edge has joined, as PEM; "": it has not joined, or this user may not
// read them.
std::string authorities_of(const config::EdgeConfig& config);

// The servers of a configuration, each once, without answers.
std::vector<NamedServer> servers_of(const config::EdgeConfig& config);
std::vector<NamedServer> servers_of(const config::ControlConfig& config);
std::vector<NamedServer> servers_of(const config::DnsConfig& config);

}  // namespace meridian::doctor
