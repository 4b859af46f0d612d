#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "control-plane/monitoring/history_store.h"
#include "control-plane/problems/fleet_problem.h"
#include "lib/anomaly/canary_comparison.h"
#include "lib/anomaly/detector.h"
#include "lib/wire/report.h"

namespace meridian::control {

// Returns the digests in an edge's report. Those of an older release have only the statuses.
wire::SiteDigests digests_of_report(const wire::EdgeStatusReport& report);

// Runs the detector on the fleet's traffic, and keeps its baselines across restarts.
class TrafficWatcher {
 public:
  explicit TrafficWatcher(HistoryStore& history);
  ~TrafficWatcher() {
    changed_sites_.merge(unsaved_sites_);
    save_baselines(SIZE_MAX);
  }
  TrafficWatcher(const TrafficWatcher&) = delete;
  TrafficWatcher& operator=(const TrafficWatcher&) = delete;

  void add(const std::string& region, std::uint64_t config_version, const wire::SiteDigests& digests);
  void finish_step(const anomaly::Step& step, bool is_complete);
  void add_problems(std::vector<FleetProblem>& to) const;
  void accept(wire::ProblemKind kind, const std::string& subject);
  void forget_site(const std::string& site);

  // Begins to compare the changed sites at the edges that run `version`. Without sites, it ends the
  // comparison.
  void watch_canary(std::uint64_t version, const std::set<std::string>& sites);
  // Returns how the version harms a site, or "". See RolloutEvaluator::SiteComparison.
  std::string find_canary_regression(std::uint64_t version, double budget,
                                     const std::map<std::string, std::string>& suspicions) const;

 private:
  void save_baselines(std::size_t max_sites);

  HistoryStore& history_;
  anomaly::Detector detector_;
  std::string last_saved_;
  std::set<std::string> unsaved_sites_;  // those that have had traffic since they were saved
  std::set<std::string> changed_sites_;  // those that are saved next
  std::uint64_t steps_ = 0;
  std::uint64_t canary_version_ = 0;
  std::map<std::string, anomaly::CanaryComparison> canaries_;
  std::size_t active_sites_ = 0;  // in the last step
  std::set<std::string> sites_of_step_;
};

}  // namespace meridian::control
