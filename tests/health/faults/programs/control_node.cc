#include "control-plane/api/log/log_routes.h"
#include "control-plane/api/monitoring/region_situations.h"
#include "control-plane/api/recovery/recovery_routes.h"
#include "control-plane/api/server/api_dispatcher.h"
#include "control-plane/api/server/api_server.h"
#include "control-plane/leader/health_controller.h"
#include "control-plane/leader/steering_map_controller.h"
#include "control-plane/observer_routes.h"
#include "control-plane/problems/region_traffic_problems.h"
#include "lib/base/check.h"
#include "tests/health/faults/programs/fleet_document.h"
#include "tests/health/faults/programs/program.h"

namespace meridian::faults {
namespace {

// The parts of control::ControlNodeProcess that steer, with default settings and a simulated store.
class ControlNode final : public Program {
 public:
  ControlNode(Environment& environment, HostId host, sim::Machine& machine)
      : Program(environment, host, machine) {
    const FleetDocument& document = fleet_document(environment.schedule);
    std::vector<SocketAddress> name_servers;
    for (const HostId server : fleet_.name_servers)
      name_servers.push_back(*SocketAddress::from_ip(fleet_.ip_of(server), 0));
    observers_.set_allowed_name_servers(name_servers);
    observers_.set_roster(roster_);
    observers_.set_health_controller(health_);
    health_.set_listed_regions(document.probes.listed_regions);
    health_.set_rules(document.probes.rules);
    maps_.set_fleet_inputs({1, document.steering, true});
    network_.listener(host).loop = &*loop_;
    network_.listener(host).accept = [this](std::unique_ptr<Stream> stream) {
      server_.accept(std::move(stream));
    };
    environment.report_receivers[host] = [this](const wire::EdgeStatusReport& report) {
      reports_.record_status_report(report, "", network_.now_ms(), machine_.clock().wall_ms());
    };
    log_.start();
    leadership_.start();
  }
  ~ControlNode() override {
    CHECK(!log_.has_fatal_error());
    environment_.report_receivers[host_] = nullptr;
  }

  void on_faults_changed() override { store_.set_cut_off(!network_.truth().has_quorum(host_)); }

  ShownStatus status() override {
    ShownStatus shown;
    if (!log_.has_loaded_state() || machine_.is_frozen()) return shown;
    const control::ClusterState& state = *log_.state();
    const std::int64_t now_ms = network_.now_ms();
    const auto totals = control::edge_totals_by_region(state.membership().edges(), reports_, now_ms);
    for (const auto& problem : problems_.detect(situations_.collect(state, totals, false, now_ms), now_ms)) {
      if (problem.kind == "drain-overridden")
        shown.overridden.insert(problem.subject);
      else
        shown.problems[problem.subject] = problem.detail;
      if (problem.kind == "region-in-doubt") shown.doubted.insert(problem.subject);
    }
    for (const auto& [region, record] : state.region_health_verdicts().verdicts_by_region()) {
      const wire::RegionHealthVerdict& verdict = record.verdict;
      if (!verdict.is_healthy() || !verdict.faults.empty())
        shown.problems.try_emplace(region, serialize(verdict));
      if (verdict.state != wire::RegionHealthState::kUp || !verdict.faults.empty())
        shown.failing.insert(region);
      if (!std::ranges::all_of(verdict.faults, &std::string::empty, &wire::AddressFault::site))
        shown.doubted.erase(region);
    }
    return shown;
  }

 private:
  static constexpr std::int64_t kEdgeSilenceMs = control::EdgeReports::Limits().silence_ms;

  control::RouteHandlerTable route_handlers() {
    control::RouteHandlerTable table{};
    table[static_cast<std::size_t>(control::RouteGroup::kLog)] = &log_routes_;
    table[static_cast<std::size_t>(control::RouteGroup::kObservers)] = &observers_;
    table[static_cast<std::size_t>(control::RouteGroup::kRecovery)] = &recovery_;
    return table;
  }

  sim::SimStore store_{*loop_, machine_, environment_.etcd, {}};
  control::ClusterLog log_{*loop_, store_, machine_.name(), {}};
  control::LeaderElection leadership_{*loop_, store_, log_, 10'000};
  control::EdgeEventStreams streams_{*loop_, log_, {}};
  control::EdgeReports reports_{control::EdgeReports::Limits()};
  control::HealthController health_{*loop_, log_, leadership_, reports_, kEdgeSilenceMs};
  control::ClientLoadAggregator load_{*loop_, log_, leadership_, reports_};
  control::SteeringMapController maps_{*loop_, log_, leadership_, load_, nullptr};
  control::NameServerRoster roster_{kEdgeSilenceMs};
  control::RegionSituations situations_{health_, maps_, roster_};
  control::RegionTrafficProblems problems_;
  control::ObserverRoutes observers_{*loop_, Aes256Gcm::Key(), false};
  control::LogRoutes log_routes_{{*loop_, store_, log_, streams_, nullptr, logger()}, {}};
  control::HeldStates held_{*loop_, log_, nullptr};
  control::RecoveryRoutes recovery_{{log_, held_, nullptr, nullptr}};
  control::ApiRateLimiter rates_{control::ApiRateLimiter::Limits()};
  control::ApiDispatcher api_{*loop_, log_, rates_, route_handlers()};
  control::ApiServer server_{*loop_, api_, {}};
};

}  // namespace

std::unique_ptr<Program> start_control_node(Environment& environment, HostId host, sim::Machine& machine) {
  return std::make_unique<ControlNode>(environment, host, machine);
}

}  // namespace meridian::faults
