#include "tests/health/simulated/failover/edges.h"

namespace meridian::failover {

void Edges::start(std::int64_t now_ms) {
  std::set<std::string> regions;
  edges_.reserve(members_.size());
  for (const health::HealthObserverCandidate& member : members_) {
    edges_.push_back({Observer(member, Observer::Kind::kEdge, dice_), now_ms + dice_.between(0, kReportMs)});
    regions.insert(member.region);
  }
  restart(regions, now_ms);
}

void Edges::restart(const std::set<std::string>& regions, std::int64_t now_ms) {
  const health::ObserverAssignment observers(members_);
  for (Edge& edge : edges_) {
    const health::HealthObserverCandidate& self = edge.observer.self();
    if (regions.contains(self.region)) edge.observer.watch(observers.regions_observed_by(self.name), now_ms);
  }
}

void Edges::step(const Troubles& troubles, std::int64_t now_ms) {
  for (Edge& edge : edges_) {
    if (troubles.dead.contains(edge.observer.self().region)) continue;
    const bool has_news = edge.observer.step(troubles, now_ms);
    if (has_news || now_ms >= edge.report_ms) report(edge, troubles, now_ms);
  }
}

void Edges::report(Edge& edge, const Troubles& troubles, std::int64_t now_ms) {
  edge.report_ms = now_ms + kReportMs;
  const health::HealthObserverCandidate& self = edge.observer.self();
  wire::EdgeStatusReport report;
  report.edge = self.name;
  report.region = self.region;
  report.started_ms = 1;
  // Origins are outside of all regions.
  report.health_view = wire::ObserverHealthReport{kReportMs, edge.nodes,
                                                  !troubles.apart.contains(self.region), edge.observer.saw()};
  edge.nodes = send_(report);
}

}  // namespace meridian::failover
