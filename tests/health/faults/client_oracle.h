#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "tests/health/faults/exemptions.h"

namespace meridian::faults {

// The addresses that a name server gives to the clients whose nearest region is `home`.
struct Answer {
  std::size_t home = 0;
  Site site = Site::kShop;
  Family family = Family::kIpv4;
  HostSet edges;
  bool operator==(const Answer&) const = default;
};

// Counts requests, one for each answer and port that is checked. Violations are too rare to compare two rules
// by, whereas these counts include every delay, and the situations that are exempt.
struct ClientCost {
  double requests = 0;
  double failed = 0;     // at a failing address, although another one worked
  double displaced = 0;  // in another region, although the nearest one worked
};

struct Outcome {
  std::map<std::string, std::string> violations;  // the first of each kind
  std::set<Exemption> exemptions;                 // those without which there would be a violation
  bool required_failover = false, required_report = false;
  ClientCost cost;
};

// Judges the answers of one name server as its clients would. It uses no code of the product.
class ClientOracle {
 public:
  // After the faults have ended, all clients must be back in their region this soon.
  static constexpr std::int64_t kReturnMs = 180'000;

  ClientOracle(const Schedule& schedule, HostId name_server, Outcome& outcome);
  // Call at the start, and whenever a fault starts or ends.
  void update(std::int64_t now_ms);
  void check(const Answer& answer, std::int64_t now_ms);
  bool is_at_home(const Answer& answer) const { return answer.edges == edges_of_region_[answer.home]; }

 private:
  // Tracks for how long a condition has been true.
  struct Condition {
    std::int64_t since_ms = kNeverMs;
    void set(bool holds, std::int64_t now_ms) { since_ms = holds ? std::min(since_ms, now_ms) : kNeverMs; }
  };
  // One service at one edge.
  struct Endpoint {
    Quality quality = Quality::kGood;
    Condition fails, fails_evidently, works, works_evidently;
    Condition is_closed_evidently;
    bool has_had_clients = false;
    bool has_served_hits = true;  // at all times, to clients and to the observers in other places
    std::optional<Exemption> last_exemption;
    bool was_impaired = false;
    bool was_suspect = false;  // some program could have noticed an impairment
  };
  bool is_overdue(const Condition& condition, std::int64_t now_ms) const {
    return now_ms - condition.since_ms >= schedule_.failover_ms;
  }
  std::size_t index_of(HostId edge, const Service& service) const;
  const Endpoint& endpoint(HostId edge, const Answer& answer, std::uint16_t port) const;
  void count_request(const Answer& answer, std::uint16_t port);
  void check_failover(const Answer& answer, HostId edge, std::uint16_t port, std::int64_t now_ms);
  void check_move(const Answer& answer, std::int64_t now_ms);
  void check_empty_answer(const Answer& answer, std::int64_t now_ms);
  void check_omissions(const Answer& answer, std::int64_t now_ms);
  void check_loss_of_hits(const Answer& answer, std::int64_t now_ms);
  void check_departure(const Answer& answer, std::int64_t now_ms);
  void add_violation(const std::string& kind, const Answer& answer, std::int64_t now_ms);

  const Schedule& schedule_;
  const Topology& fleet_;
  const HostId name_server_;
  Outcome& outcome_;
  std::vector<HostSet> edges_of_region_;
  std::vector<Endpoint> endpoints_;
  bool is_reachable_ = true;  // resolvers ask another name server if this one is not
};

std::string describe(const Answer& answer, const Topology& fleet);

}  // namespace meridian::faults
