#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "edge/health/check_schedule.h"
#include "edge/health/host_check.h"
#include "edge/health/name_server_check.h"
#include "lib/base/logger.h"

namespace meridian::edge {

struct OutsideCheckResults {
  struct Counts {
    std::uint64_t passed = 0;
    std::uint64_t failed = 0;
  };
  std::optional<wire::OutsideCheckTotals> totals;  // nullopt if this edge checks nothing
  std::vector<wire::ObservedProblem> problems;     // with their ages at `taken_ms`
  std::int64_t taken_ms = 0;
  std::map<std::string, Counts> by_region;  // the checks made since the start
};

// Runs this edge's share of the outside checks on one event loop (docs/concepts/health.md).
class OutsideChecker {
 public:
  // The tracker must outlive the checker. The callback must be thread-safe.
  struct Sources {
    const FleetHealthTracker& fleet;
    std::function<bool()> is_rolling_out;
    Logger logger;
  };
  // `publish` receives the results about once a second.
  OutsideChecker(EventLoop& loop, Sources sources, std::function<void(OutsideCheckResults)> publish);
  OutsideChecker(const OutsideChecker&) = delete;
  OutsideChecker& operator=(const OutsideChecker&) = delete;

  void configure(OutsideCheckSetup setup);

 private:
  void refresh();
  void update_assignment();
  void start_due_checks();
  void start_check(CheckSchedule::Check check);
  std::shared_ptr<const CertificateInspector> load_inspector();
  void publish_results();

  EventLoop& loop_;
  const Sources sources_;
  const std::function<void(OutsideCheckResults)> publish_;
  OutsideCheckSetup setup_;
  // The inputs of the current assignment; `fleet_` is nullptr if it is outdated.
  std::shared_ptr<const FleetState> fleet_;
  std::set<std::string> unreachable_;
  CheckSchedule schedule_;
  std::unique_ptr<Resolver> resolver_;
  std::shared_ptr<Resolver> filtering_resolver_;
  std::shared_ptr<const CertificateInspector> inspector_;  // loaded for the first https URL
  bool has_configured_ca_ = false;
  std::set<std::string> proxy_protocol_urls_;
  std::map<std::string, OutsideCheckResults::Counts> counts_;
  std::unique_ptr<NameServerCheck> name_servers_;  // nullptr without a zone
  std::list<std::unique_ptr<HostCheck>> running_;
  Timer refresh_timer_;
  Timer start_timer_;
};

}  // namespace meridian::edge
