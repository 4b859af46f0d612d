#include "control-plane/drill/all/random_trials.h"

#include <algorithm>
#include <cctype>
#include <random>
#include <set>
#include <string>

#include "config/schema/network_fault.h"
#include "control-plane/drill/environment/lab_process.h"

namespace meridian::drill {
namespace {

using config::NetworkFault;

// Most dimensions are left open most of the time, because a fault with many conditions matches no packet.
class FaultGenerator {
 public:
  FaultGenerator(const LabDeployment& setup, std::uint64_t seed) : setup_(setup), engine_(seed) {}

  FailureTrial draw_trial() {
    const LabDeployment::Region region = pick(setup_.regions);
    FailureTrial trial{std::string(name_of(Fault::kNetwork)), region.name, Fault::kNetwork};
    trial.dimensions = draw_dimensions(region);
    if (!one_in(3)) return trial;
    const LabDeployment::Region other = pick(setup_.regions);
    std::vector<Fault> of_programs = {Fault::kEdgeKill, Fault::kEdgeHang, Fault::kDnsRestart};
    if (other.has_control) of_programs.push_back(Fault::kControlKill);
    const std::string further = one_in(3) ? draw_dimensions(other) : std::string(name_of(pick(of_programs)));
    if (further != trial.dimensions) trial.further_faults = {{further, other.name}};
    return trial;
  }

 private:
  // The standard fixes the values of the engine, but not those of its distributions.
  bool one_in(unsigned count) { return engine_() % count == 0; }
  template <class Value>
  Value pick(const std::vector<Value>& values) {
    return values[engine_() % values.size()];
  }

  void draw_peers(const LabDeployment::Region& region, NetworkFault& fault) {
    std::vector<std::string> peers;
    if (fault.direction != NetworkFault::Direction::kOut) peers.emplace_back("clients");
    if (fault.direction != NetworkFault::Direction::kIn)
      peers.insert(peers.end(), {"origins", "control", "name-servers"});
    if (const std::string other = pick(setup_.regions).name; other != region.name)
      peers.insert(peers.end(), {"regions", other});
    fault.towards = {pick(peers)};
  }

  void draw_service(const LabDeployment::Region& region, NetworkFault& fault) {
    constexpr std::uint16_t kDns = 53, kControl = 7400, kPeers = 7443, kGossip = 7453;
    const bool is_of_clients = fault.towards == std::vector<std::string>{"clients"};
    if (!is_of_clients && one_in(10)) {
      // The lab uses only IPv4 on these ports.
      fault.ports = {pick<std::uint16_t>({kControl, kPeers, kGossip})};
      return;
    }
    if (one_in(3)) {
      fault.ports = {region.has_name_server && one_in(5) ? kDns : setup_.client_port};
    } else if (one_in(3)) {
      fault.protocol = one_in(3) ? NetworkFault::Protocol::kUdp : NetworkFault::Protocol::kTcp;
    } else if (fault.direction == NetworkFault::Direction::kIn && one_in(2)) {
      std::vector servers = {NetworkFault::Servers::kEdges, NetworkFault::Servers::kFirstEdge};
      if (region.has_name_server) servers.push_back(NetworkFault::Servers::kNameServers);
      if (region.has_control && !is_of_clients) servers.push_back(NetworkFault::Servers::kControl);
      fault.at = pick(servers);
    }
    if (region.has_ipv4 && region.has_ipv6 && one_in(4))
      fault.family = one_in(2) ? NetworkFault::Family::kIpv4 : NetworkFault::Family::kIpv6;
  }

  void draw_effect(NetworkFault& fault) {
    if (one_in(5))
      fault.packets = one_in(2) ? NetworkFault::Packets::kReceived : NetworkFault::Packets::kSent;
    if (one_in(4)) {
      fault.loss_percent = pick<double>({5, 15, 30, 50, 80});
    } else if (one_in(5)) {
      fault.loss_percent = 0;
      fault.delay_ms = pick<std::int64_t>({100, 300, 1000, 2500});
    } else if (one_in(3)) {
      fault.larger_than_bytes = pick<unsigned>({576, 1280, 1400});
    } else if (one_in(3)) {
      fault.rejection = NetworkFault::Rejection::kRefused;
    }
  }

  std::string draw_dimensions(const LabDeployment::Region& region) {
    NetworkFault fault;
    if (!one_in(3))
      fault.direction = one_in(3) ? NetworkFault::Direction::kOut : NetworkFault::Direction::kIn;
    if (one_in(3)) draw_peers(region, fault);
    const std::string peer = fault.towards.empty() ? "" : fault.towards.front();
    // The role of a server implies its protocol and port.
    if (peer != "origins" && peer != "control" && peer != "name-servers") draw_service(region, fault);
    draw_effect(fault);
    return format_network_fault(fault);
  }

  const LabDeployment& setup_;
  std::mt19937_64 engine_;
};

std::string format_replay_command(const DrillOptions& plan, const FailureTrial& trial) {
  const auto is_plain = [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("%+,-./:=_").find(c) != std::string_view::npos;
  };
  std::string command = "meridian";
  for (const std::string& word : append_lab_arguments(trial_arguments(plan, trial), plan.own_lab)) {
    const std::string_view quote = std::all_of(word.begin(), word.end(), is_plain) ? "" : "'";
    command.append(" ").append(quote);
    for (const char c : word) command += c == '\'' ? std::string("'\\''") : std::string(1, c);
    command.append(quote);
  }
  return command;
}

}  // namespace

std::vector<FailureTrial> draw_failure_trials(const LabDeployment& setup, const DrillOptions& plan,
                                              std::uint64_t seed, std::size_t count) {
  FaultGenerator generator(setup, seed);
  std::vector<FailureTrial> trials;
  std::set<std::string> drawn;
  while (trials.size() < count) {
    FailureTrial trial = generator.draw_trial();
    trial.number = trials.size() + 1;
    trial.schedule = trial_schedule(setup, plan, Fault::kNetwork);
    trial.replay_command = format_replay_command(plan, trial);
    if (drawn.insert(trial.replay_command).second) trials.push_back(std::move(trial));
  }
  return trials;
}

}  // namespace meridian::drill
