#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <vector>

#include "lib/wire/report.h"
#include "tests/health/simulated/failover/observer.h"

namespace meridian::failover {

// The edges of a fleet, as far as they observe and report.
class Edges {
 public:
  static constexpr std::int64_t kReportMs = 1000;

  // Sends a report to the control plane, and returns how many nodes take it.
  using Send = std::function<std::uint64_t(const wire::EdgeStatusReport& report)>;
  Edges(std::vector<health::HealthObserverCandidate> members, Send send, sim::Dice& dice)
      : members_(std::move(members)), send_(std::move(send)), dice_(dice) {}

  const std::vector<health::HealthObserverCandidate>& members() const { return members_; }
  void start(std::int64_t now_ms);
  // Those of these regions begin anew.
  void restart(const std::set<std::string>& regions, std::int64_t now_ms);
  void step(const Troubles& troubles, std::int64_t now_ms);

 private:
  struct Edge {
    Observer observer;
    std::int64_t report_ms = 0;
    std::uint64_t nodes = 0;  // that have taken its last report
  };
  void report(Edge& edge, const Troubles& troubles, std::int64_t now_ms);

  const std::vector<health::HealthObserverCandidate> members_;
  const Send send_;
  sim::Dice& dice_;
  std::vector<Edge> edges_;
};

}  // namespace meridian::failover
