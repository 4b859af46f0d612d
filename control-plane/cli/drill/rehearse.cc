#include "control-plane/cli/drill/rehearse.h"

#include <algorithm>

#include "control-plane/cli/drill/own_lab.h"
#include "control-plane/cli/drill/progress.h"
#include "control-plane/cli/drill/scene.h"
#include "lib/base/bounded_file.h"

namespace meridian::drill {
namespace {

Failure refused(std::string why) { return fail(ErrorCode::kInvalid, ErrorSource::kOperator, std::move(why)); }

Result<World> load_world(const std::string& folder) {
  const std::string file = folder + "/world.json";
  constexpr std::size_t kMaxWorldBytes = std::size_t{16} * 1024 * 1024;
  const Result<std::string> text = read_bounded_file(file, kMaxWorldBytes);
  if (!text && text.error().code == ErrorCode::kTooLarge) return refused(text.error().context);
  if (!text || text->empty())
    return refused("cannot read " + file + "; start a lab with: meridian-lab --world --state " + folder);
  return parse_world(*text, file);
}

Result<Fault> fault_named(std::string_view name) {
  for (const Fault fault : kFaults) {
    if (name_of(fault) == name) return fault;
  }
  return refused("'" + std::string(name) + "' is not a kind of fault");
}

// Objects that the origins of a lab make. Half of them are asked for everywhere, half only in one place, so
// that a region which takes over has something to learn.
std::vector<std::string> objects_for(std::size_t place) {
  constexpr std::size_t kObjects = 40;
  std::vector<std::string> targets;
  for (std::size_t i = 0; i < kObjects; ++i) {
    const std::size_t seed = i % 2 == 0 ? i : (place + 1) * kObjects + i;
    targets.push_back("/_bytes/2048?cache-control=max-age%3D3600&seed=" + std::to_string(seed));
  }
  return targets;
}

Result<std::optional<config::DrillBudget>> read_budget(const Plan& plan) {
  if (plan.budget_file.empty()) return std::optional<config::DrillBudget>();
  const Result<config::DrillBudget> read = config::load_drill_budget(plan.budget_file);
  if (!read) return Failure(read.error());
  return std::optional(*read);
}

Result<Scene> scene_in_lab(const std::string& folder, const Plan& plan) {
  const Result<Fault> fault = fault_named(plan.kind);
  if (!fault) return Failure(fault.error());
  Result<World> world = load_world(folder);
  if (!world) return Failure(world.error());
  const std::optional<std::size_t> region = world->region_named(plan.region);
  if (!region) {
    std::string names;
    for (const Region& each : world->regions) names += (names.empty() ? "" : ", ") + each.name;
    return refused("the lab has no region '" + plan.region + "'; it has " + names);
  }
  if (*fault == Fault::kDrain && world->login.empty())
    return refused("the lab has no control plane that could drain a region");
  Scene scene{folder, *std::move(world), *region, *fault, {}, {}, {}};
  const Site& site = scene.world.sites.front();
  scene.server.host = site.name;
  scene.server.site = site.host;
  for (std::size_t place = 0; place < scene.world.places.size(); ++place)
    scene.targets.push_back(plan.paths.empty() ? objects_for(place) : plan.paths);
  return scene;
}

Result<http::ClientServer> server_at(const std::string& url) {
  std::shared_ptr<TlsClientContext> tls;
  if (url.starts_with("https://")) {
    Result<std::shared_ptr<TlsClientContext>> made = TlsClientContext::create({});
    if (!made) return Failure(made.error());
    tls = *std::move(made);
  }
  return http::parse_server(url, std::move(tls));
}

Result<Outcome> tell(const Scene& scene, const Plan& plan, const OpenFleet& open_fleet, bool has_colours) {
  Result<Seen> seen = play(scene, plan, open_fleet);
  if (!seen) return Failure(seen.error());
  const Report report = make_report(scene.world, seen->record, std::move(seen->telling));
  Outcome outcome{to_text(report, has_colours), to_json(report), to_html(report), {}};
  for (const Finding& finding : report.findings) {
    if (finding.is_broken) outcome.broken.push_back(finding.limit + ": " + finding.found);
  }
  return outcome;
}

}  // namespace

Result<Outcome> rehearse(const Plan& plan, const OpenFleet& open_fleet, bool has_colours) {
  const Result<std::optional<config::DrillBudget>> budget = read_budget(plan);
  if (!budget) return Failure(budget.error());
  std::unique_ptr<OwnLab> own_lab;
  if (!plan.world.empty()) {
    Progress().say("Starting the world of " + plan.world + ".");
    Result<std::unique_ptr<OwnLab>> started = OwnLab::start(plan.world);
    if (!started) return Failure(started.error());
    own_lab = *std::move(started);
  }
  Result<Scene> scene = scene_in_lab(own_lab == nullptr ? plan.lab : own_lab->folder(), plan);
  if (!scene) return Failure(scene.error());
  scene->budget = *budget;
  return tell(*scene, plan, open_fleet, has_colours);
}

Result<Outcome> rehearse_in_fleet(const Plan& plan, World world, const OpenFleet& open_fleet,
                                  bool has_colours) {
  const Result<std::optional<config::DrillBudget>> budget = read_budget(plan);
  if (!budget) return Failure(budget.error());
  const Result<http::ClientServer> server = server_at(plan.url);
  if (!server) return Failure(server.error());
  const std::optional<std::size_t> region = world.region_named(plan.region);
  if (!region) return refused("the fleet has no region '" + plan.region + "'");
  Scene scene{{}, std::move(world), *region, Fault::kDrain, *server, {}, *budget};
  scene.targets = {plan.paths.empty() ? std::vector<std::string>{"/"} : plan.paths};
  return tell(scene, plan, open_fleet, has_colours);
}

}  // namespace meridian::drill
