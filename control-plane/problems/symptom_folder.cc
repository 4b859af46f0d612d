#include "control-plane/problems/symptom_folder.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <set>
#include <string_view>
#include <utility>

namespace meridian::control {
namespace {

using ProblemKinds = std::initializer_list<wire::ProblemKind>;

bool is_of_kinds(const FleetProblem& problem, ProblemKinds kinds) {
  return std::any_of(kinds.begin(), kinds.end(), [&](wire::ProblemKind kind) { return problem.is(kind); });
}

bool is_origin_failure(const FleetProblem& problem) {
  using enum wire::ProblemKind;
  return is_of_kinds(problem,
                     {kOriginNotResolved, kOriginCertificateInvalid, kOriginUnreachable, kAppErrors});
}

// Each of these functions returns the names under which a problem is a cause, or looks for its cause.
std::vector<std::string> subject_keys(const FleetProblem& problem) { return {problem.subject}; }
std::vector<std::string> scope_or_subject_keys(const FleetProblem& problem) {
  return {problem.scope.empty() ? problem.subject : problem.scope};
}
std::vector<std::string> site_keys(const FleetProblem& problem) {
  return {problem.sites.begin(), problem.sites.end()};
}
std::vector<std::string> region_keys(const FleetProblem& problem) {
  return {problem.regions.begin(), problem.regions.end()};
}
std::vector<std::string> edge_keys(const FleetProblem& problem) { return problem.edge_names; }
std::vector<std::string> fleet_keys(const FleetProblem&) { return {""}; }

// One pass of folding. A problem that has been folded explains no other.
class FoldingPass {
 public:
  explicit FoldingPass(std::vector<FleetProblem>& problems) : problems_(problems), folded_(problems.size()) {}

  // Folds each problem of the kinds `symptoms` whose keys all belong to problems of the kinds `causes`. A
  // problem that is much older than such a cause has another one.
  void fold_by(ProblemKinds symptoms, ProblemKinds causes,
               std::vector<std::string> (*keys_of)(const FleetProblem&)) {
    constexpr std::int64_t kMaxLeadMs = 120'000;
    std::map<std::string, FleetProblem*> cause_by_key;
    for (FleetProblem* const cause : open(causes)) {
      if (cause->is_notice()) continue;
      for (std::string& key : keys_of(*cause)) cause_by_key.emplace(std::move(key), cause);
    }
    for (FleetProblem* const symptom : open(symptoms)) {
      const std::vector<std::string> keys = keys_of(*symptom);
      const auto has_cause = [&](const std::string& key) {
        const auto cause = cause_by_key.find(key);
        return cause != cause_by_key.end() && cause->second->since_ms <= symptom->since_ms + kMaxLeadMs;
      };
      if (!keys.empty() && std::all_of(keys.begin(), keys.end(), has_cause))
        fold(*symptom, *cause_by_key[keys.front()]);
    }
  }

  // Returns the problems of these kinds that have not been folded, in the order of the kinds.
  std::vector<FleetProblem*> open(ProblemKinds kinds) {
    std::vector<FleetProblem*> found;
    for (const wire::ProblemKind kind : kinds) {
      for (std::size_t i = 0; i < problems_.size(); ++i) {
        if (!folded_[i] && problems_[i].is(kind)) found.push_back(&problems_[i]);
      }
    }
    return found;
  }

  void fold(const FleetProblem& symptom, FleetProblem& cause) {
    drop(symptom);
    // The clients have left a failing address, so its symptoms no longer affect them.
    if (!cause.is(wire::ProblemKind::kAddressFailing))
      cause.severity = std::max(cause.severity, symptom.severity);
    // Edges may differ about one origin, and each knows only the sites that it has had requests for.
    if (is_origin_failure(cause) && symptom.subject == cause.subject)
      cause.sites.insert(symptom.sites.begin(), symptom.sites.end());
    if (symptom.is(wire::ProblemKind::kEdgesUnreachable)) {
      cause.edge_names = symptom.edge_names;
      cause.edges = symptom.edges;
      cause.total_edges = symptom.total_edges;
      cause.add_detail(std::to_string(symptom.edges) + " of its " + std::to_string(symptom.total_edges) +
                       " edges have stopped reporting.");
    }
    if (symptom.is(wire::ProblemKind::kRegionIll))
      cause.add_detail("The observers find region " + symptom.subject + " ill.");
    if (symptom.is(wire::ProblemKind::kAddressFailing))
      cause.add_detail("DNS leaves out the failing addresses of region " + symptom.subject + ".");
    if (cause.is(wire::ProblemKind::kAddressFailing))
      cause.add_detail("Its connections to the origin " + symptom.subject + " fail too.");
    if (symptom.is(wire::ProblemKind::kRolloutHalted))
      cause.add_detail("The roll-out is halted. " + symptom.detail);
    const bool has_rate = symptom.is(wire::ProblemKind::kSiteErrors)
                              ? cause.only_site() == symptom.subject
                              : symptom.is(wire::ProblemKind::kRegionErrors) && cause.sites.empty();
    if (has_rate && cause.share == 0) {
      cause.share = symptom.share;
      if (!symptom.comparison.empty()) cause.add_detail(symptom.comparison + ".");
      if (!symptom.detail.empty()) cause.add_detail(symptom.detail);
    }
  }
  void drop(const FleetProblem& problem) {
    folded_[static_cast<std::size_t>(&problem - problems_.data())] = true;
  }

  void erase_folded() {
    std::vector<FleetProblem> kept;
    for (std::size_t i = 0; i < problems_.size(); ++i) {
      if (!folded_[i]) kept.push_back(std::move(problems_[i]));
    }
    problems_ = std::move(kept);
  }

 private:
  std::vector<FleetProblem>& problems_;
  std::vector<bool> folded_;
};

// Returns true if the edge has found the problem by comparing a date with its clock. Reports carry the reason
// only as text.
bool has_date_as_cause(const FleetProblem& problem) {
  constexpr std::array<std::string_view, 4> kWords = {"stale", "expired", "not yet valid",
                                                      "not valid before"};
  return std::any_of(kWords.begin(), kWords.end(),
                     [&](std::string_view word) { return problem.cause.find(word) != std::string::npos; });
}

// An edge whose clock is wrong takes fresh responses for stale, and valid certificates for invalid.
void fold_clock_symptoms(FoldingPass& pass) {
  using enum wire::ProblemKind;
  std::map<std::string, FleetProblem*> by_edge;
  for (FleetProblem* const clock : pass.open({kClockWrong})) {
    if (!clock->edge_names.empty()) by_edge.emplace(clock->edge_names.front(), clock);
  }
  for (FleetProblem* const symptom :
       pass.open({kSiteUncacheable, kOriginCertificateInvalid, kOriginDegraded, kNoCertificate})) {
    const std::vector<std::string>& edges = symptom->edge_names;
    const auto has_wrong_clock = [&](const std::string& edge) { return by_edge.contains(edge); };
    if (edges.empty() || !has_date_as_cause(*symptom) ||
        !std::all_of(edges.begin(), edges.end(), has_wrong_clock))
      continue;
    FleetProblem& clock = *by_edge[edges.front()];
    // Clients judge the edge's certificates by their own clocks.
    if (symptom->is(kNoCertificate)) {
      pass.drop(*symptom);
      continue;
    }
    if (clock.sites.empty())
      clock.add_detail("The edge also reports: " + symptom->cause +
                       (symptom->cause.ends_with('.') ? "" : "."));
    clock.sites.insert(symptom->sites.begin(), symptom->sites.end());
    pass.fold(*symptom, clock);
  }
}

// Adds to the failures of origins the sites that have errors and use these origins.
void add_sites_of_failing_origins(FoldingPass& pass, const OriginsBySite& origins) {
  using enum wire::ProblemKind;
  std::map<std::string, FleetProblem*> by_origin;
  for (FleetProblem* const failure :
       pass.open({kOriginNotResolved, kOriginCertificateInvalid, kOriginUnreachable, kAppErrors}))
    by_origin.emplace(failure->subject, failure);
  for (const FleetProblem* const symptom : pass.open({kSiteErrors, kCheckFailed})) {
    const auto site = origins.find(std::string(symptom->only_site()));
    if (site == origins.end()) continue;
    for (const std::string& url : site->second) {
      if (const auto failure = by_origin.find(url); failure != by_origin.end())
        failure->second->sites.insert(site->first);
    }
  }
}

// A region's error rate is the sum over its sites, so either the sites' errors or the region's are listed.
void fold_error_rates(FoldingPass& pass) {
  using enum wire::ProblemKind;
  std::vector<FleetProblem*> by_edges;
  bool has_origin_errors = false;
  for (FleetProblem* const site : pass.open({kSiteErrors})) {
    if (!site->is_caused_by_origin) {
      by_edges.push_back(site);
    } else {
      has_origin_errors = true;
    }
  }
  const std::vector<FleetProblem*> regions = pass.open({kRegionErrors});
  if (regions.empty()) return;
  if (by_edges.size() > 1) {
    for (const FleetProblem* const site : by_edges) pass.drop(*site);
  } else if (has_origin_errors || !by_edges.empty()) {
    for (const FleetProblem* const region : regions) pass.drop(*region);
  }
}

// Drops the failed probes and fetches of regions whose cause has ended a moment ago.
void drop_late_region_symptoms(FoldingPass& pass, std::map<std::string, SymptomFolder::RegionCause>& causes,
                               std::int64_t now_ms) {
  using enum wire::ProblemKind;
  std::erase_if(causes, [now_ms](const auto& each) {
    return each.second.last_open_ms < now_ms - SymptomFolder::kRegionLagMs;
  });
  for (const FleetProblem* const symptom :
       pass.open({kRegionUnreachable, kRegionIll, kOriginUnreachable, kOriginDegraded})) {
    // A verdict that is older than the cause has another one.
    const auto was_explained = [&](const std::string& region) {
      const auto cause = causes.find(region);
      return cause != causes.end() &&
             !(symptom->is(kRegionIll) && symptom->since_ms < cause->second.since_ms);
    };
    if (!symptom->regions.empty() && std::ranges::all_of(symptom->regions, was_explained))
      pass.drop(*symptom);
  }
  for (const FleetProblem* const cause : pass.open({kRegionDead, kEdgesUnreachable})) {
    if (cause->severity != wire::ProblemSeverity::kCritical) continue;
    for (const std::string& region : cause->regions) causes[region] = {cause->since_ms, now_ms};
  }
}

// Returns a key that is equal for problems that differ only in their host or file, or "" for other kinds.
std::string shared_cause_key(const FleetProblem& problem) {
  using enum wire::ProblemKind;
  if (!is_of_kinds(problem,
                   {kNoCertificate, kCertificateUntrusted, kHostNotResolved, kHostNotServed, kGeoFileOld}))
    return {};
  std::string key = problem.cause;
  if (const std::size_t at = key.find(problem.subject); at != std::string::npos)
    key.erase(at, problem.subject.size());
  return problem.kind + '\n' + key;
}

FleetProblem combine_problem_group(const std::vector<const FleetProblem*>& group) {
  FleetProblem combined = *group.front();
  if (group.size() == 1) return combined;
  std::set<std::string> edges;
  std::vector<std::string> others;
  for (const FleetProblem* const problem : group) {
    combined.sites.insert(problem->sites.begin(), problem->sites.end());
    combined.regions.insert(problem->regions.begin(), problem->regions.end());
    edges.insert(problem->edge_names.begin(), problem->edge_names.end());
    if (problem->since_ms < combined.since_ms) {
      combined.since_ms = problem->since_ms;
      combined.predates_observation = problem->predates_observation;
    }
    if (problem == group.front()) continue;
    others.push_back(problem->subject == combined.subject ? problem->scope : problem->subject);
  }
  combined.edge_names.assign(edges.begin(), edges.end());
  combined.add_detail("The same problem is open for " + join_problem_names(others) + ".");
  return combined;
}

}  // namespace

void SymptomFolder::fold_symptoms(std::vector<FleetProblem>& problems, const OriginsBySite& origins,
                                  std::int64_t now_ms) {
  using enum wire::ProblemKind;
  FoldingPass pass(problems);
  pass.fold_by({kHostNotResolved}, {kNameServersDead}, fleet_keys);
  pass.fold_by({kEdgesUnreachable, kEdgesLate, kRegionErrors}, {kRegionDead}, region_keys);
  pass.fold_by({kRegionUnreachable}, {kRegionDead, kEdgesUnreachable}, region_keys);
  pass.fold_by({kCheckFailed}, {kRegionDead, kRegionUnreachable}, region_keys);
  pass.fold_by({kAddressFailing}, {kNoCertificate, kEdgesUnreachable, kRegionIll}, region_keys);
  pass.fold_by({kRegionIll}, {kNoCertificate, kRegionUnreachable, kEdgesUnreachable}, region_keys);
  pass.fold_by({kOriginUnreachable}, {kOriginNotResolved, kOriginCertificateInvalid}, subject_keys);
  pass.fold_by({kOriginCertificateExpiring}, {kOriginCertificateInvalid}, subject_keys);
  pass.fold_by({kCertificateUntrusted}, {kNoCertificate}, subject_keys);
  pass.fold_by({kProgramImpaired}, {kEdgeRefusesClients}, subject_keys);
  pass.fold_by({kRolloutHalted}, {kConfigRefused}, scope_or_subject_keys);
  // A misspelt host has no certificate either.
  pass.fold_by({kNoCertificate, kHostNotResolved}, {kHostNotServed}, site_keys);
  // An origin is not to blame if only edges with a fault of their own miss it.
  const ProblemKinds missed_origins = {kOriginUnreachable, kOriginDegraded};
  pass.fold_by(missed_origins, {kRegionDead, kRegionIll}, region_keys);
  pass.fold_by(missed_origins, {kAddressFailing}, edge_keys);
  add_sites_of_failing_origins(pass, origins);
  const ProblemKinds origin_failures = {kOriginNotResolved, kOriginCertificateInvalid, kOriginUnreachable,
                                        kAppErrors};
  pass.fold_by({kOriginDegraded}, origin_failures, subject_keys);
  pass.fold_by({kSiteErrors, kCheckFailed, kSiteUncacheable, kAddressFailing}, origin_failures, site_keys);
  // Errors of an origin reach the clients of every region, also through a shield in another one.
  pass.fold_by({kRegionErrors}, origin_failures, fleet_keys);
  pass.fold_by({kCheckFailed}, {kNoCertificate, kHostNotServed, kSiteErrors}, site_keys);
  pass.fold_by({kSiteSlow, kSiteTrafficDrop}, origin_failures, site_keys);
  pass.fold_by({kSiteTrafficDrop},
               {kNoCertificate, kHostNotServed, kHostNotResolved, kCheckFailed, kSiteSlow}, site_keys);
  pass.fold_by({kSiteTrafficDrop},
               {kNameServersDead, kNoHealthyAddress, kRegionUnreachable, kTrafficVanished}, fleet_keys);
  fold_clock_symptoms(pass);
  drop_late_region_symptoms(pass, region_causes_, now_ms);
  // An outside check may be late, but the verdict on an address is current, and must not be dropped with it.
  pass.fold_by({kAddressFailing}, {kRegionUnreachable}, region_keys);

  std::erase_if(explained_ms_, [now_ms](const auto& each) { return each.second < now_ms - kErrorRateLagMs; });
  for (const FleetProblem& problem : problems) {
    if (!is_origin_failure(problem)) continue;
    for (const std::string& site : problem.sites) explained_ms_[site] = now_ms;
  }
  for (const FleetProblem* const site : pass.open({kSiteErrors, kSiteSlow})) {
    if (site->is_caused_by_origin && explained_ms_.contains(site->subject)) pass.drop(*site);
  }
  for (const FleetProblem* const region : pass.open({kRegionErrors})) {
    if (region->is_caused_by_origin && !explained_ms_.empty()) pass.drop(*region);
  }
  fold_error_rates(pass);
  std::erase_if(uncacheable_ms_,
                [now_ms](const auto& each) { return each.second < now_ms - kErrorRateLagMs; });
  for (const FleetProblem* const cause : pass.open({kSiteUncacheable}))
    uncacheable_ms_[cause->subject] = now_ms;
  for (const FleetProblem* const load : pass.open({kSiteOriginLoad})) {
    if (uncacheable_ms_.contains(load->subject) || explained_ms_.contains(load->subject)) pass.drop(*load);
  }
  pass.erase_folded();
}

std::vector<FleetProblem> combine_similar_problems(const std::vector<FleetProblem>& problems) {
  std::vector<std::string> keys;
  keys.reserve(problems.size());
  std::map<std::string, std::set<std::string>> keys_by_kind;
  for (const FleetProblem& problem : problems) {
    const std::string key = shared_cause_key(problem);
    keys_by_kind[problem.kind].insert(keys.emplace_back(key.empty() ? problem.identity() : key));
  }
  std::map<std::string, std::size_t> index_by_key;
  std::vector<std::vector<const FleetProblem*>> groups;
  for (std::size_t i = 0; i < problems.size(); ++i) {
    const bool is_flood = keys_by_kind[problems[i].kind].size() > kMaxProblemsOfKind;
    const auto [at, is_new] = index_by_key.try_emplace(is_flood ? problems[i].kind : keys[i], groups.size());
    if (is_new) groups.emplace_back();
    groups[at->second].push_back(&problems[i]);
  }
  std::vector<FleetProblem> combined;
  combined.reserve(groups.size());
  for (const std::vector<const FleetProblem*>& group : groups)
    combined.push_back(combine_problem_group(group));
  return combined;
}

}  // namespace meridian::control
