#include "control-plane/drill/scenario.h"

#include <algorithm>
#include <csignal>

#include "control-plane/drill/environment/drain_safety_monitor.h"
#include "control-plane/drill/failover_drill.h"
#include "control-plane/drill/traffic/scenario_traffic.h"

namespace meridian::drill {
namespace {

constexpr std::uint64_t kMaxRequests = 5'000'000;
constexpr std::int64_t kSecondMs = 1000;

Result<void> check_size(const DrillSchedule& pace, std::size_t clients) {
  const std::int64_t seconds = (pace.before_ms + pace.for_ms + pace.after_ms) / kSecondMs;
  const std::uint64_t requests = pace.rate * clients * static_cast<std::uint64_t>(seconds);
  if (requests <= kMaxRequests) return {};
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
              "this would be " + std::to_string(requests) + " requests, and a drill makes at most " +
                  std::to_string(kMaxRequests) + ": lower --rate or --for");
}

// Returns the region from which the drill calls the control plane.
const DrillRegion& api_client_region(const DrillScenario& scenario) {
  const std::vector<DrillRegion>& regions = scenario.world.regions;
  std::size_t chosen = scenario.region == 0 && regions.size() > 1 ? 1 : 0;
  // No network fault lies between a control node and its own region.
  for (std::size_t i = 0; scenario.setup && is_partial_network_fault(scenario.fault) && i < regions.size();
       ++i) {
    if (!scenario.setup->regions[i].has_control) continue;
    chosen = i;
    if (i != scenario.region) break;
  }
  return regions[chosen];
}

}  // namespace

Result<DrillObservations> run_drill_scenario(const DrillScenario& scenario, const DrillOptions& plan,
                                             const ApiClientFactory& open_fleet) {
  const DrillSchedule pace = plan.schedule();
  FailoverDrill::Options parts;
  Result<ScenarioTraffic> load = make_scenario_traffic(scenario, plan);
  if (!load) return Failure(load.error());
  parts.clients = std::move(load->clients);
  if (const Result<void> fits = check_size(pace, parts.clients.size()); !fits) return Failure(fits.error());
  SignalWatch::block_signals({SIGINT, SIGTERM});
  const Result<std::unique_ptr<EventLoop>> loop = EventLoop::create();
  if (!loop) return Failure(loop.error());
  std::unique_ptr<LabConnection> lab;
  if (scenario.runs_in_lab()) {
    Result<std::unique_ptr<LabConnection>> opened = LabConnection::open(**loop, scenario.lab);
    if (!opened) return Failure(opened.error());
    lab = *std::move(opened);
  }
  DrillObservations observations;
  observations.report_inputs.is_lab = scenario.runs_in_lab();
  observations.report_inputs.began_ms = (*loop)->clock().wall_ms();
  std::optional<ControlPlaneClient> fleet;
  if (!scenario.runs_in_lab() || !scenario.world.login.empty()) {
    fleet.emplace(**loop, api_client_region(scenario).network, scenario.world.login, open_fleet,
                  observations.report_inputs.began_ms);
  }
  std::optional<FailoverDrill> drill;
  const auto stop = [&drill](const std::string& why) { drill->stop(why); };
  const auto step = [&drill](const std::string& text) { drill->add_fault_timeline_event(text); };
  FaultInjector fault_switch(**loop, scenario.fault, plan, lab.get(), fleet ? &*fleet : nullptr,
                             {stop, step});
  parts.fault = scenario.fault;
  parts.dimensions = plan.dimensions;
  parts.further_faults = plan.further_faults;
  parts.before_ms = pace.before_ms;
  parts.for_ms = pace.for_ms;
  parts.after_ms = pace.after_ms;
  parts.needs_clients = scenario.needs_clients;
  parts.fault_injector = &fault_switch;
  parts.fleet = fleet ? &*fleet : nullptr;
  parts.is_lab = scenario.runs_in_lab();
  if (!scenario.runs_in_lab()) parts.guarded_budget = scenario.budget;
  parts.load = std::move(load->load);
  parts.load.began_ns = (*loop)->clock().mono_ns();
  drill.emplace(**loop, std::move(parts));
  std::optional<DrainSafetyMonitor> guard;
  if (!scenario.runs_in_lab()) {
    const auto record_loads = [&drill](const std::vector<DrillRegionStatus>& statuses) {
      drill->record_region_loads(statuses);
    };
    guard.emplace(**loop, plan.region, *fleet, *fault_switch.drain_lease(),
                  DrainSafetyMonitor::Handlers{record_loads, stop});
  }
  // Fetch the observers' health votes while the fault lasts. The log records votes only together with a
  // verdict, but the diagnosis needs them most when no verdict was reached.
  observations.verdicts.try_emplace(plan.region);
  for (const FurtherFault& further : plan.further_faults) observations.verdicts.try_emplace(further.region);
  Timer read_votes(**loop, [&] {
    for (auto& entry : observations.verdicts) {
      fleet->run_async(
          [region = entry.first](const ApiRequestFn& call_api) {
            return fetch_region_health_verdict(call_api, region);
          },
          [&entry](const Result<wire::RegionHealthVerdict>& verdict) {
            if (verdict) entry.second = *verdict;
          });
    }
    fleet->run_async(&fetch_problem_kinds, [&observations](const Result<std::vector<std::string>>& kinds) {
      if (kinds) observations.problems = *kinds;
    });
  });
  Timer read_baseline(**loop, [&] {
    fleet->run_async(&fetch_unsettled_regions,
                     [&observations](const Result<std::vector<std::string>>& found) {
                       if (found) observations.unsettled_regions = *found;
                     });
  });
  if (scenario.runs_in_lab() && fleet) {
    read_baseline.arm(std::max(pace.before_ms - kSecondMs, pace.before_ms / 2));
    read_votes.arm(pace.before_ms + pace.for_ms * 4 / 5);
  }
  if (const Result<void> done = drill->run(); !done) return Failure(done.error());
  observations.report_inputs.events = drill->take_timeline_events();
  observations.report_inputs.notes = drill->take_report_notes();
  observations.report_inputs.notes.insert(observations.report_inputs.notes.end(), load->notes.begin(),
                                          load->notes.end());
  observations.report_inputs.exceeded_limit = drill->exceeded_budget_limit();
  observations.report_inputs.budget = scenario.budget;
  if (lab != nullptr) observations.lab_warnings = lab->warnings();
  observations.was_interrupted = drill->was_interrupted();
  observations.record = drill->measurements();
  return observations;
}

}  // namespace meridian::drill
