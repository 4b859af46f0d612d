#include "control-plane/problems/region_traffic_problems.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace meridian::control {
namespace {

constexpr double kOverCapacity = 1.05;

std::string whole_number(double value) { return std::to_string(std::llround(value)); }

// Returns true if only observers with a verdict against them, and no clients, speak against the region.
bool is_accused_only_by_failed_regions(const RegionSituation& region,
                                       const std::vector<RegionSituation>& all) {
  const auto has_verdict = [&](const RegionSituation& each) {
    return &each == &region || !each.is_up || !each.faulty_addresses.empty();
  };
  return region.is_serving && region.failed_observer_share == 0 && !region.do_clients_suffer() &&
         all.size() > 1 && std::ranges::all_of(all, has_verdict);
}

}  // namespace

// Short outages and sporadic losses change the votes only now and then. So it also raises a doubt if many
// observers keep losing probes, and any loss prolongs a doubt.
bool RegionTrafficProblems::update_and_confirm_doubt(const RegionSituation& region,
                                                     const std::vector<RegionSituation>& all,
                                                     std::int64_t now_ms, History& history) {
  // A single outage without a verdict leaves the observers' histories in this time.
  const std::int64_t single_outage_ms =
      region.rules.fall * region.rules.timeout_ms + 10 * region.rules.interval_ms;
  constexpr double kManyObservers = 0.4;
  constexpr std::int64_t kMaxPersistenceMs = 60'000;
  const bool do_many_fail = region.is_up && region.failed_observer_share >= kManyObservers;
  history.losses.update_and_confirm(do_many_fail, now_ms);
  const bool keep_failing = do_many_fail && history.losses.has_lasted(single_outage_ms);
  // An idle region has no clients that could clear it, so a doubt that began with its observers' own fault is
  // a symptom of that fault. Their verdict follows in this time.
  const bool is_symptom =
      now_ms < history.idle_ms + 3 * single_outage_ms && is_accused_only_by_failed_regions(region, all);
  if (is_symptom || (region.doubt.empty() && !region.votes.empty()))
    history.idle_ms = is_symptom || region.rate == 0 ? now_ms : INT64_MIN;
  const bool is_raised = (!region.doubt.empty() && !is_symptom) || keep_failing;
  if (is_raised) {
    history.last_doubt = region.doubt.empty() ? "Many observers keep losing some of their probes."
                                              : "Observer " + region.doubt + ".";
    history.last_doubt_ms = now_ms;
  }
  const bool persists = history.doubt.has_lasted(Episode::kConfirmMs) && region.failed_observer_share > 0 &&
                        now_ms - history.last_doubt_ms < kMaxPersistenceMs;
  return history.doubt.update_and_confirm(is_raised || persists, now_ms);
}

void RegionTrafficProblems::accept_traffic(const std::string& region) {
  histories_[region].traffic.forget_traffic();
}

std::vector<FleetProblem> RegionTrafficProblems::detect(const std::vector<RegionSituation>& regions,
                                                        std::int64_t now_ms) {
  using enum wire::ProblemKind;
  const std::int64_t elapsed_ms =
      std::clamp<std::int64_t>(now_ms - std::exchange(last_ms_, now_ms), 1, Episode::kConfirmMs);
  const anomaly::Step step{now_ms, static_cast<double>(elapsed_ms) / 1000};
  std::map<std::string, History> before = std::exchange(histories_, {});
  std::vector<FleetProblem> found;
  for (const RegionSituation& region : regions) {
    History& history = histories_[region.name] = std::move(before[region.name]);
    const auto add = [&](wire::ProblemKind kind, std::string cause, std::string detail) {
      FleetProblem& problem = found.emplace_back(make_fleet_problem(kind, region.name, std::move(cause)));
      problem.regions = {region.name};
      problem.detail = std::move(detail);
    };
    if (region.lacks_edges && !region.is_up) {
      add(kRegionDead, "The region has no joined edge, and nothing serves at its addresses.",
          "It gets no clients while another region serves.");
      found.back().severity = wire::ProblemSeverity::kWarning;
    }
    if (update_and_confirm_doubt(region, regions, now_ms, history) && region.is_up) {
      add(kRegionInDoubt,
          "The fault may be at the region, at its observers or between them, so no client moves.",
          history.last_doubt);
    }
    if (history.illness.update_and_confirm(region.is_up && region.is_voted_ill, now_ms) && region.is_up) {
      add(kRegionIll, "The observers find the region slow, or get errors from it.",
          "It keeps its clients, because no other region is alive.");
    }
    if (auto vanished = history.traffic.detect(region, regions, step)) found.push_back(*std::move(vanished));
    if (!region.sites_despite_drain.empty()) {
      add(kDrainOverridden, "No other region can take the clients, so name servers still send them there.",
          "");
      found.back().sites.insert(region.sites_despite_drain.begin(), region.sites_despite_drain.end());
    }
    if (region.capacity > 0 && region.planned_rate > kOverCapacity * region.capacity) {
      add(kRegionOverCapacity, "The steering map sends the region more requests than its `capacity`.",
          "The planned load is " + whole_number(100 * region.planned_rate / region.capacity) + " %.");
    } else if (region.is_overloaded && region.do_probes_fail) {
      add(kRegionOverCapacity,
          "The region's network has become slow at more requests than it has carried before.",
          "It gets " + whole_number(region.rate) +
              " requests/s. Clients leave it in steps, while another region is well.");
    }
  }
  return found;
}

}  // namespace meridian::control
