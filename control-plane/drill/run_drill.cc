#include "control-plane/drill/run_drill.h"

#include <algorithm>

#include "control-plane/drill/analysis/evidence.h"
#include "control-plane/drill/environment/cpu_pressure.h"
#include "control-plane/drill/environment/lab_process.h"
#include "control-plane/drill/report/drill_conditions.h"
#include "control-plane/drill/report/progress.h"
#include "control-plane/drill/scenario.h"
#include "lib/base/bounded_file.h"

namespace meridian::drill {
namespace {

Failure refused(std::string why) { return fail(ErrorCode::kInvalid, ErrorSource::kOperator, std::move(why)); }

Result<DrillTopology> load_world(const std::string& folder) {
  const std::string file = folder + "/world.json";
  constexpr std::size_t kMaxWorldBytes = std::size_t{16} * 1024 * 1024;
  const Result<std::string> text = read_bounded_file(file, kMaxWorldBytes);
  if (!text && text.error().code == ErrorCode::kTooLarge) return refused(text.error().context);
  if (!text || text->empty())
    return refused("cannot read " + file + "; start a lab with: meridian-lab --world --state " + folder);
  return parse_topology(*text, file);
}

// Returns the paths that the clients at one location request. The lab's origins generate these objects.
//
// - Half are unique to this location, so that a region that takes over its clients has cache misses.
// - One in five is uncacheable or must be revalidated, so that caches cannot hide an origin outage.
// - All are requested before the fault. With cold caches, the loss of an origin would hurt every user.
std::vector<std::string> generated_object_paths(std::size_t place, const DrillSchedule& pace) {
  constexpr std::size_t kObjects = 40;
  const std::size_t warmed = static_cast<std::size_t>(pace.before_ms) * pace.rate / 1500;
  const std::size_t count = std::clamp<std::size_t>(warmed / 5 * 5, 5, kObjects);
  std::vector<std::string> targets;
  for (std::size_t i = 0; i < count; ++i) {
    const std::size_t seed = i % 2 == 0 ? i : (place + 1) * kObjects + i;
    const std::string policy = i % 10 == 4   ? "no-store"
                               : i % 10 == 9 ? "max-age%3D1%2Cmust-revalidate"
                                             : "max-age%3D3600";
    targets.push_back("/_bytes/2048?cache-control=" + policy + "&seed=" + std::to_string(seed));
  }
  return targets;
}

Result<void> check_possible(const LabDeployment::Region& region, Fault fault) {
  std::string names;
  for (const Fault each : region.faults) {
    if (each == fault) return {};
    names.append(names.empty() ? "" : ", ").append(name_of(each));
  }
  if (names.empty() || fault == Fault::kNetwork) return {};
  return refused("--kind " + std::string(name_of(fault)) + " is not possible in " + region.name +
                 " of this lab" + (fault == Fault::kExpiredCertificate ? " without --https" : "") +
                 "; possible are: " + names);
}

// Returns true if the fault can affect clients of other regions.
bool can_affect_other_regions(const LabDeployment& setup, const LabDeployment::Region& region, Fault fault) {
  const bool has_origin =
      std::any_of(setup.origins.begin(), setup.origins.end(),
                  [&](const LabDeployment::Origin& each) { return each.region == region.name; });
  const bool has_servers = has_origin || region.has_control || region.has_name_server;
  return !affects_region_edges(fault) || setup.shield == region.name ||
         ((is_whole_region_outage(fault) || is_partial_network_fault(fault)) && has_servers);
}

// Returns true if some name server runs where the drill injects no fault.
bool has_unaffected_name_server(const LabDeployment& setup, const DrillMeasurements& record) {
  for (std::size_t i = 0; i < setup.regions.size(); ++i) {
    const bool has_fault =
        i == record.region || std::count(record.further_regions.begin(), record.further_regions.end(), i) > 0;
    if (setup.regions[i].has_name_server && !has_fault) return true;
  }
  return setup.has_outside_name_server;
}

Result<DrillScenario> make_lab_scenario(const std::string& folder, const DrillOptions& plan) {
  const std::optional<Fault> fault = parse_fault(plan.kind);
  if (!fault) return refused("'" + plan.kind + "' is not a kind of fault");
  Result<DrillTopology> world = load_world(folder);
  if (!world) return Failure(world.error());
  const std::optional<std::size_t> region = world->find_region(plan.region);
  if (!region) {
    std::string names;
    for (const DrillRegion& each : world->regions) names += (names.empty() ? "" : ", ") + each.name;
    return refused("the lab has no region '" + plan.region + "'; it has " + names);
  }
  for (const FurtherFault& further : plan.further_faults) {
    if (!world->find_region(further.region))
      return refused("--with: the lab has no region '" + further.region + "'");
    if (*fault == Fault::kFlap && further.region == plan.region)
      return refused("--with: a region that flaps cannot have a further fault");
  }
  if (*fault == Fault::kDrain && world->login.empty())
    return refused("the lab has no control plane that could drain a region");
  Result<LabDeployment> setup = read_lab_deployment(folder);
  if (!setup) return Failure(setup.error());
  const LabDeployment::Region& faulty = setup->regions[*region];
  if (auto possible = check_possible(faulty, *fault); !possible) return Failure(possible.error());
  DrillScenario scene{folder, *std::move(world), *region, *fault, {}, {}, {}};
  const DrillSite& site = scene.world.sites.front();
  scene.server.host = site.name;
  scene.server.host_header = site.host;
  std::vector<std::string> paths = plan.paths;
  const auto is_users = [](const LabDeployment::Origin& origin) { return origin.is_user_app; };
  if (paths.empty() && std::any_of(setup->origins.begin(), setup->origins.end(), is_users)) paths = {"/"};
  for (std::size_t place = 0; place < scene.world.places.size(); ++place)
    scene.targets.push_back(paths.empty() ? generated_object_paths(place, plan.schedule()) : paths);
  scene.needs_clients = !plan.allows_idle && !can_affect_other_regions(*setup, faulty, *fault);
  scene.setup = *std::move(setup);
  return scene;
}

Result<http::ServerEndpoint> server_at(const std::string& url) {
  std::shared_ptr<TlsClientContext> tls;
  if (url.starts_with("https://")) {
    Result<std::shared_ptr<TlsClientContext>> made = TlsClientContext::create({});
    if (!made) return Failure(made.error());
    tls = *std::move(made);
  }
  return http::parse_server_url(url, std::move(tls));
}

Result<DrillResult> run_and_report(const DrillScenario& scene, const DrillOptions& plan,
                                   const ApiClientFactory& open_fleet, bool has_colours) {
  const CpuPressure pressure;
  Result<DrillObservations> seen = run_drill_scenario(scene, plan, open_fleet);
  if (!seen) return Failure(seen.error());
  DrillReportData report = make_drill_report(scene.world, seen->record, std::move(seen->report_inputs));
  DrillConditions conditions{.timeout_ms = plan.timeout_ms,
                             .was_cut_short = seen->was_interrupted && scene.runs_in_lab()};
  if (scene.setup && seen->record.fault_us != INT64_MAX) {
    FaultEvidence evidence = collect_evidence(scene.world, seen->record, report.events);
    evidence.limit_us = max_failover_time_ms(*scene.setup, scene.fault, plan.timeout_ms) * 1000;
    evidence.affected_share = evidence.last_failure_us > 0 ? report.harm.users : 0;
    evidence.verdict = seen->verdicts[evidence.failing_region()];
    evidence.problems = std::move(seen->problems);
    evidence.lab_warnings = std::move(seen->lab_warnings);
    evidence.findings = judge_by_clients(
        scene.world, DrillAnalyzer(seen->record),
        {evidence.limit_us, plan.timeout_ms * 1000, has_unaffected_name_server(*scene.setup, seen->record)});
    report.diagnosis = diagnose_failures(*scene.setup, std::move(evidence));
    report.notes.insert(report.notes.end(), scene.setup->notes.begin(), scene.setup->notes.end());
    conditions.unsettled_regions = std::move(seen->unsettled_regions);
    conditions.was_overloaded = pressure.is_overloaded();
    if (scene.setup->sites > 1) conditions.only_site = scene.setup->site;
  }
  DrillResult outcome;
  outcome.why_incomplete = qualify_report(conditions, report);
  for (const DrillLimitResult& finding : report.budget_checks) {
    if (finding.is_exceeded)
      outcome.exceeded_limits.push_back(finding.limit_key + ": " + finding.result_text);
  }
  outcome.text = to_text(report, has_colours);
  outcome.json = to_json(report);
  outcome.html = to_html(report);
  return outcome;
}

}  // namespace

Result<std::optional<config::FailureDrillBudget>> read_budget(const DrillOptions& plan) {
  if (plan.budget_file.empty()) return std::optional<config::FailureDrillBudget>();
  const Result<config::FailureDrillBudget> read = config::load_drill_budget(plan.budget_file);
  if (!read) return refused(read.error().context);
  return std::optional(*read);
}

Result<DrillResult> run_lab_drill(const DrillOptions& plan, const ApiClientFactory& open_fleet,
                                  bool has_colours) {
  const Result<std::optional<config::FailureDrillBudget>> budget = read_budget(plan);
  if (!budget) return Failure(budget.error());
  std::unique_ptr<LabProcess> own_lab;
  if (!plan.own_lab.lab_config_file().empty()) {
    ProgressPrinter().print_message("Starting a lab for " + plan.own_lab.lab_config_file() + ".");
    if (Result<void> checked = check_geo_files(plan.own_lab); !checked) return Failure(checked.error());
    Result<std::unique_ptr<LabProcess>> started = LabProcess::start(plan.own_lab);
    if (!started) return Failure(started.error());
    own_lab = *std::move(started);
  }
  Result<DrillScenario> scene = make_lab_scenario(own_lab == nullptr ? plan.lab : own_lab->folder(), plan);
  if (!scene) return Failure(scene.error());
  scene->budget = *budget;
  Result<DrillResult> outcome = run_and_report(*scene, plan, open_fleet, has_colours);
  if (own_lab != nullptr && !own_lab->stderr_text().empty())
    ProgressPrinter().print_message(own_lab->stderr_text());
  return outcome;
}

Result<DrillResult> run_drain_drill(const DrillOptions& plan, DrillTopology world,
                                    const ApiClientFactory& open_fleet, bool has_colours) {
  const Result<std::optional<config::FailureDrillBudget>> budget = read_budget(plan);
  if (!budget) return Failure(budget.error());
  const Result<http::ServerEndpoint> server = server_at(plan.url);
  if (!server) return Failure(server.error());
  const std::optional<std::size_t> region = world.find_region(plan.region);
  if (!region) return refused("the fleet has no region '" + plan.region + "'");
  DrillScenario scene{{}, std::move(world), *region, Fault::kDrain, *server, {}, *budget};
  scene.targets = {plan.paths.empty() ? std::vector<std::string>{"/"} : plan.paths};
  return run_and_report(scene, plan, open_fleet, has_colours);
}

}  // namespace meridian::drill
