#include "control-plane/monitoring/traffic_watcher.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace meridian::control {
namespace {

constexpr const char* kBaselinePrefix = "baseline/";
// The failures of all sites together are watched under this name, which finds those of a region.
constexpr const char* kAllSites = "";

// Returns a sentence with the command that limits the requests, or "" if nothing tells them from the users'.
std::string suggest_block(const anomaly::Anomaly& found) {
  if (found.kind != wire::ProblemKind::kSiteOriginLoad && found.kind != wire::ProblemKind::kSiteTrafficSurge)
    return {};
  for (const anomaly::Trait& trait : found.traits) {
    // A visitor's backquote would end the command in the sentence.
    if (!trait.is_unusual_client() || trait.value.empty() || trait.value.find('`') != std::string::npos)
      continue;
    return "`meridian block --site " + quote_for_shell(found.site) +
           (trait.field == wire::SampleField::kNetwork ? " --network " : " --user-agent ") +
           quote_for_shell(trait.value) + " --for 1h` refuses these requests. ";
  }
  return {};
}

FleetProblem problem_of_anomaly(const anomaly::Anomaly& found) {
  FleetProblem problem =
      found.site == kAllSites
          ? make_fleet_problem(wire::ProblemKind::kRegionErrors, found.region,
                               "The region's edges answer with a status of 500 or above.")
          : make_fleet_problem(found.kind, found.site,
                               found.kind != wire::ProblemKind::kSiteErrors
                                   ? "The site's traffic differs from its past."
                               : found.is_from_origin ? "Most of the errors come from the site's origins."
                                                      : "Most of the errors are made by the edges.");
  if (found.site != kAllSites) problem.sites = {found.site};
  if (!found.region.empty()) problem.regions = {found.region};
  problem.severity = found.severity;
  problem.comparison = (found.region.empty() ? "" : "In " + found.region + ", ") + found.summary;
  problem.detail = describe_traits(found.traits);
  problem.remedy = suggest_block(found);
  problem.share = found.share;
  problem.is_caused_by_origin = found.is_from_origin;
  problem.began_ms = found.began_ms;
  return problem;
}

}  // namespace

wire::SiteDigests digests_of_report(const wire::EdgeStatusReport& report) {
  using enum wire::Tally;
  if (report.traffic_batch != 0) return wire::parse_digest_text(report.traffic).value_or(wire::SiteDigests());
  wire::SiteDigests digests;
  for (const auto& [site, span_ms, counts] : report.sites) {
    wire::TrafficDigest& digest = digests.emplace_back(site, wire::TrafficDigest()).second;
    digest.age_ms = static_cast<std::int64_t>(std::min<std::uint64_t>(span_ms, INT32_MAX));
    digest[kRequests] = counts.requests;
    digest[kSentBytes] = counts.sent_bytes;
    digest[kFailed] = counts.edge_errors + counts.origin_errors;
    digest[kRefused] = counts.client_errors;
    digest[kServed] = counts.requests - std::min(counts.requests, digest[kFailed] + digest[kRefused]);
    // Without this, the upgrade of the edges would look like a loss of hits.
    digest[kFetched] = counts.requests - std::min(counts.requests, counts.hits);
    digest[kRefusedKnown] = digest[kRefusedLinked] = digest[kRefused];
    digest[kRedirectedKnown] = digest[kRedirected] = counts.statuses[1];
    if (counts.edge_errors > counts.origin_errors)
      digest.samples.push_back({wire::Stratum::kFailed, UINT32_MAX, "\t\tedge"});
  }
  return digests;
}

TrafficWatcher::TrafficWatcher(HistoryStore& history) : history_(history) {
  for (const auto& [site, text] : history.take_saved_states(kBaselinePrefix)) {
    if (auto monitor = anomaly::SiteMonitor::load(text)) detector_.sites().emplace(site, *std::move(monitor));
  }
}

void TrafficWatcher::add(const std::string& region, std::uint64_t config_version,
                         const wire::SiteDigests& digests) {
  // Older counts have waited for this node to return.
  constexpr std::int64_t kMaxAgeMs = 20'000;
  constexpr std::size_t kMaxSites = 50'000;
  wire::TrafficDigest all, failures;
  for (const auto& [site, digest] : digests) {
    if (digest.age_ms > kMaxAgeMs ||
        (detector_.sites().size() >= kMaxSites && !detector_.sites().contains(site)))
      continue;
    detector_.add(site, region, digest);
    sites_of_step_.insert(site);
    if (const auto canary = canaries_.find(site); canary != canaries_.end())
      canary->second.add(digest, config_version == canary_version_);
    // The errors of one app are no fault of the region.
    const bool has_edge_errors = std::ranges::any_of(digest.samples, [](const wire::RequestSample& each) {
      return each.stratum == wire::Stratum::kFailed && each.field(wire::SampleField::kProducer) == "edge";
    });
    if (has_edge_errors) failures[wire::Tally::kFailed] += digest[wire::Tally::kFailed];
    all.merge(digest);
  }
  for (const wire::Tally tally : {wire::Tally::kRequests, wire::Tally::kServed}) failures[tally] = all[tally];
  failures.samples = std::move(all.samples);
  detector_.add(kAllSites, region, failures);
}

void TrafficWatcher::finish_step(const anomaly::Step& step, bool is_complete) {
  // The baselines of 10,000 busy sites are saved every half hour.
  constexpr std::size_t kSavedPerStep = 25;
  constexpr std::uint64_t kStepsBetweenSaves = 75;
  const auto open_anomalies = [this] {
    std::set<std::pair<std::string, wire::ProblemKind>> all;
    for (const anomaly::Anomaly& found : detector_.anomalies()) all.emplace(found.site, found.kind);
    return all;
  };
  auto before = open_anomalies();
  detector_.finish_step(step, is_complete);
  for (const auto& each : open_anomalies()) {
    if (before.erase(each) == 0) changed_sites_.insert(each.first);
  }
  for (const auto& ended : before) changed_sites_.insert(ended.first);
  active_sites_ = sites_of_step_.size();
  if (active_sites_ > 0) unsaved_sites_.insert(kAllSites);
  unsaved_sites_.merge(std::exchange(sites_of_step_, {}));
  // Young baselines change fast, so they are saved more often.
  if (++steps_ % kStepsBetweenSaves == 0 || std::has_single_bit(steps_))
    changed_sites_.merge(std::exchange(unsaved_sites_, {}));
  save_baselines(kSavedPerStep);
}

void TrafficWatcher::save_baselines(std::size_t max_sites) {
  for (auto at = changed_sites_.upper_bound(last_saved_); max_sites > 0 && !changed_sites_.empty();
       --max_sites, at = changed_sites_.erase(at)) {
    if (at == changed_sites_.end()) at = changed_sites_.begin();
    last_saved_ = *at;
    const auto monitor = detector_.sites().find(*at);
    history_.save_state(kBaselinePrefix + *at,
                        monitor == detector_.sites().end() ? "" : monitor->second.save());
  }
}

void TrafficWatcher::add_problems(std::vector<FleetProblem>& to) const {
  std::map<std::string, FleetProblem> by_identity;
  for (const anomaly::Anomaly& found : detector_.anomalies()) {
    if (found.site == kAllSites && found.region.empty()) continue;
    FleetProblem problem = problem_of_anomaly(found);
    // Even a young site has lost its users if the others keep theirs.
    if (found.kind == wire::ProblemKind::kSiteTrafficDrop && active_sites_ > 0)
      problem.severity = wire::ProblemSeverity::kWarning;
    FleetProblem& listed = by_identity.try_emplace(problem.identity(), problem).first->second;
    // A region describes the problem if its users suffer much more than the site's as a whole.
    if (problem.severity > listed.severity ||
        (problem.severity == listed.severity && problem.share > 1.8 * listed.share)) {
      problem.regions.merge(listed.regions);
      listed = std::move(problem);
    } else if (!listed.regions.empty()) {
      listed.regions.merge(problem.regions);
    }
  }
  for (auto& [identity, problem] : by_identity) to.push_back(std::move(problem));
}

void TrafficWatcher::accept(wire::ProblemKind kind, const std::string& subject) {
  using enum wire::ProblemKind;
  if (kind == kRegionErrors || kind == kSiteErrors) detector_.accept(kAllSites, kSiteErrors);
  detector_.accept(subject, kind);
  changed_sites_.insert({subject, kAllSites});
}

void TrafficWatcher::forget_site(const std::string& site) {
  detector_.sites().erase(site);
  history_.save_state(kBaselinePrefix + site, "");
}

void TrafficWatcher::watch_canary(std::uint64_t version, const std::set<std::string>& sites) {
  canary_version_ = version;
  canaries_.clear();
  for (const std::string& site : sites) {
    const auto past = detector_.sites().find(site);
    canaries_.emplace(site, past == detector_.sites().end() ? nullptr : &past->second);
  }
}

std::string TrafficWatcher::find_canary_regression(
    std::uint64_t version, double budget, const std::map<std::string, std::string>& suspicions) const {
  if (version != canary_version_) return {};
  for (const auto& [site, comparison] : canaries_) {
    if (std::string why = comparison.find_regression(budget); !why.empty()) return why.insert(0, site + ": ");
    if (budget < 1 && suspicions.contains(site)) return site + ": " + suspicions.at(site);
  }
  return {};
}

}  // namespace meridian::control
