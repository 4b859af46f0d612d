#include "control-plane/drill/analysis/client_oracle.h"

#include <algorithm>
#include <cmath>
#include <map>
#include <utility>

#include "control-plane/drill/report/number_format.h"

namespace meridian::drill {
namespace {

// Packet loss makes requests fail by chance, so a difference counts only from this many standard errors.
constexpr double kSignificantScore = 2.75;

struct RequestTally {
  std::size_t sent = 0, failed = 0;

  void add(const RequestSample& sample) { ++sent, failed += sample.succeeded() ? 0 : 1; }
  double failed_share() const { return static_cast<double>(failed) / static_cast<double>(sent); }
  std::string text() const { return format_count(failed) + " of " + format_count_with_noun(sent, "request"); }
};

// Returns the z-score by which `own` fails more often than `other` (two-proportion test).
double failure_excess_score(const RequestTally& own, const RequestTally& other) {
  if (own.sent == 0 || other.sent == 0 || own.failed_share() <= other.failed_share()) return 0;
  const double pooled = RequestTally{own.sent + other.sent, own.failed + other.failed}.failed_share();
  const double variance =
      pooled * (1 - pooled) * (1 / static_cast<double>(own.sent) + 1 / static_cast<double>(other.sent));
  return (own.failed_share() - other.failed_share()) / std::sqrt(variance);
}

class ClientOracle {
 public:
  ClientOracle(const DrillTopology& world, const DrillAnalyzer& analyzer, const ClientOracleRules& rules)
      : world_(world), analyzer_(analyzer), record_(analyzer.measurements()), rules_(rules) {}

  ClientOracleFindings run() {
    for (std::size_t client = 0; client < record_.clients.size(); ++client) {
      if (record_.clients[client].kind != ClientKind::kNewConnection ||
          !record_.clients[client].honours_ttl())
        continue;
      check_missed_move(client);
      for (std::size_t other = 0; other < record_.clients.size(); ++other) {
        if (record_.clients[other].kind == ClientKind::kStaleDns && share_network(client, other))
          check_harmful_move(client, other);
      }
    }
    return findings_;
  }

 private:
  bool share_network(std::size_t a, std::size_t b) const {
    return record_.clients[a].place == record_.clients[b].place &&
           record_.clients[a].is_ipv6 == record_.clients[b].is_ipv6;
  }
  bool is_judged(const RequestSample& sample) const {
    return sample.planned_us >= record_.fault_us &&
           (rules_.expects_dns || sample.outcome != RequestOutcome::kNoAddress);
  }
  bool is_overdue(const RequestSample& sample) const {
    return is_judged(sample) && sample.planned_us - record_.fault_us >= rules_.deadline_us &&
           sample.planned_us + rules_.timeout_us <= record_.heal_us;
  }
  std::string describe_failures(std::size_t client, std::uint16_t region, const RequestTally& tally) const {
    // DNS has IPv6 addresses only if all regions do.
    const bool is_ipv6 =
        record_.clients[client].is_ipv6 && std::ranges::all_of(world_.regions, &DrillRegion::has_ipv6);
    return tally.text() + " from " + world_.places[record_.clients[client].place].name +
           (is_ipv6 ? " by IPv6" : "") + " failed " +
           (region == kNoRegion ? "for lack of a region's address" : "in " + world_.regions[region].name);
  }

  void check_missed_move(std::size_t client) {
    std::map<std::uint16_t, RequestTally> by_region;
    for (const RequestSample& sample : analyzer_.client_samples(client)) {
      if (is_overdue(sample)) by_region[sample.sent_to].add(sample);
    }
    std::map<std::pair<std::uint16_t, std::uint16_t>, RequestTally> by_edge;  // by region and address
    for (const RequestSample& sample : record_.pinned_samples) {
      if (is_overdue(sample) && share_network(client, sample.client))
        by_edge[{sample.sent_to, sample.pinned_address}].add(sample);
    }
    for (const auto& [region, own] : by_region) {
      for (const auto& [edge, other] : by_edge) {
        const bool could_serve = edge.first != region && other.failed_share() <= 0.05;
        const double score = could_serve ? failure_excess_score(own, other) : 0;
        if (score <= missed_score_) continue;
        missed_score_ = score;
        findings_.missed_move = "Later than " + format_duration_us(rules_.deadline_us) +
                                " after the fault, " + describe_failures(client, region, own) + ". In " +
                                world_.regions[edge.first].name + ", " + other.text() + " from there failed.";
      }
    }
  }

  // Compares each request that went to a new region with the simultaneous request of `unmoved`.
  void check_harmful_move(std::size_t client, std::size_t unmoved) {
    std::map<std::uint16_t, std::pair<RequestTally, RequestTally>> by_region;
    const std::vector<RequestSample>& baseline = analyzer_.client_samples(unmoved);
    auto paired = baseline.begin();
    for (const RequestSample& sample : analyzer_.client_samples(client)) {
      if (!is_judged(sample) || analyzer_.did_region_serve_before_fault(client, sample.sent_to)) continue;
      paired = std::find_if(paired, baseline.end(),
                            [&](const RequestSample& each) { return each.planned_us >= sample.planned_us; });
      if (paired == baseline.end()) break;
      by_region[sample.sent_to].first.add(sample);
      by_region[sample.sent_to].second.add(*paired);
    }
    for (const auto& [region, tallies] : by_region) {
      const double score = failure_excess_score(tallies.first, tallies.second);
      if (score <= harmful_score_) continue;
      harmful_score_ = score;
      findings_.harmful_move = "After DNS had changed, " + describe_failures(client, region, tallies.first) +
                               ". With the old answer, " + tallies.second.text() + " failed.";
    }
  }

  const DrillTopology& world_;
  const DrillAnalyzer& analyzer_;
  const DrillMeasurements& record_;
  const ClientOracleRules& rules_;
  ClientOracleFindings findings_;
  double missed_score_ = kSignificantScore, harmful_score_ = kSignificantScore;
};

}  // namespace

ClientOracleFindings judge_by_clients(const DrillTopology& world, const DrillAnalyzer& analyzer,
                                      const ClientOracleRules& rules) {
  return ClientOracle(world, analyzer, rules).run();
}

}  // namespace meridian::drill
