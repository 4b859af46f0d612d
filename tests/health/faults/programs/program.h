#pragma once

#include <array>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/logger.h"
#include "lib/wire/json.h"
#include "lib/wire/report.h"
#include "tests/health/faults/client_oracle.h"
#include "tests/health/faults/faulty_network.h"
#include "tests/health/faults/status_oracle.h"
#include "tests/sim/etcd.h"

namespace meridian::faults {

inline constexpr std::string_view kApiToken =
    "mer_0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

// The state that the programs of one run share. The arrays are indexed by HostId.
struct Environment {
  template <class T>
  using ByHost = std::array<T, HostSet().size()>;

  const Schedule& schedule;
  FaultyNetwork& network;
  sim::Etcd& etcd;
  HostSet joined = {}, drained = {};
  HostSet yielding = {};                     // see EdgeOracle
  ByHost<std::vector<Answer>> answers = {};  // of name servers; empty while one has no zone
  ByHost<std::function<void(const wire::EdgeStatusReport&)>> report_receivers = {};  // of control nodes
  ByHost<double> loads = {};                  // of edges, if the schedule is busy; see RegionLoad
  ByHost<std::int64_t> cached_until_ms = {};  // until when clients have an edge's address
};

// One process on a host. Destroying it kills the process.
class Program {
 public:
  Program(Environment& environment, HostId host, sim::Machine& machine)
      : environment_(environment),
        network_(environment.network),
        fleet_(network_.fleet()),
        host_(host),
        machine_(machine),
        connector_(network_.make_connector(host)),
        loop_(machine, *connector_) {}
  virtual ~Program() { network_.listener(host_) = {}; }
  Program(const Program&) = delete;
  Program& operator=(const Program&) = delete;

  // Called after the start, and whenever a fault starts or ends.
  virtual void on_faults_changed() {}
  // Returns what `meridian status` shows here. Call it once a second.
  virtual ShownStatus status() { return {}; }

 protected:
  bool is_tracing() const { return network_.world().tells(); }
  void trace(const std::string& line) const {
    if (is_tracing()) network_.world().tell(machine_.name() + ": " + line);
  }
  void trace_view(const wire::ObserverHealthReport& view) {
    std::string text;
    wire::JsonWriter writer(text);
    write(view, writer);
    if (std::exchange(traced_view_, text) != text) trace("reports " + text);
  }
  Logger logger() const {
    return [this](const std::string& line) { trace(line); };
  }

  Environment& environment_;
  FaultyNetwork& network_;
  const Topology& fleet_;
  const HostId host_;
  sim::Machine& machine_;
  const std::unique_ptr<StreamConnector> connector_;
  sim::SteppedLoop loop_;

 private:
  std::string traced_view_;
};

std::unique_ptr<Program> start_edge(Environment& environment, HostId host, sim::Machine& machine);
std::unique_ptr<Program> start_control_node(Environment& environment, HostId host, sim::Machine& machine);
std::unique_ptr<Program> start_name_server(Environment& environment, HostId host, sim::Machine& machine,
                                           const std::string& data_folder);

}  // namespace meridian::faults
