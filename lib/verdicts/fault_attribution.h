#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "lib/verdicts/client_experience.h"
#include "lib/verdicts/report_index.h"

namespace meridian::verdicts {

// The party that a failed probe is attributed to.
enum class Blame : std::uint8_t {
  kTarget,
  kPath,     // both ends fail each other and reach everything else
  kRefuted,  // the target's real clients are served
  kObserver,
  kUnknown,
};

// Decides whose fault a failed probe is, by the real clients of the two ends, and by how well they reach
// third parties (docs/internals/health-voting.md). Must not outlive its arguments.
class FaultAttribution {
 public:
  FaultAttribution(const ReportIndex& reports, const ClientExperience& clients,
                   const std::set<std::string, std::less<>>& dead)
      : reports_(reports), clients_(clients), dead_(dead) {}

  // `is_answer` is true if the failure is the content of a response.
  Blame attribute(const ProbeResultWithObserver& failure, ProbeScope scope, bool is_answer = false) const;
  // Returns true if the target's edges are not heard, and the observer has lost all other regions or the
  // origins too.
  bool may_be_cut_off(const ProbeResultWithObserver& failure, ProbeScope scope) const;
  // Returns true if most probes from outside the region fail, and no clients refute them.
  bool may_be_closed(std::string_view region) const;
  // Returns true if the clients of a failing region could go to one that refuses connections, and has no
  // verdict yet.
  bool may_another_be_worse(std::string_view region, wire::RegionHealthState state) const;
  // Returns true if the region's own observers may yet show that a failure is not its fault.
  bool may_object(std::string_view region, ProbeScope scope) const;

 private:
  struct Defence {
    std::optional<wire::Connectivity> connectivity;  // nullopt if no observer of the region reports
    bool confirms = false;                           // the failure also shows from inside the region
    bool fails_too = false;                          // its probes in the opposite direction fail
  };
  Blame compare_networks(const ProbeResultWithObserver& failure, ProbeScope scope) const;
  bool serves_clients(const ObserverReport& observer, ProbeScope scope) const;
  bool is_closed(std::string_view region, ProbeScope scope) const;
  bool has_exited(std::string_view region) const;
  bool is_silent_despite_traffic(std::string_view target, const ObserverReport& observer,
                                 ProbeScope scope) const;
  bool is_blind(const ObserverReport& observer, ProbeScope scope) const;
  Defence hear_target(const ProbeResultWithObserver& failure, ProbeScope scope) const;
  wire::Connectivity connectivity(const ObserverReport& observer, std::string_view target,
                                  ProbeScope scope) const;
  wire::Connectivity measured_connectivity(const ObserverReport& observer, ProbeScope scope) const;
  std::optional<bool> is_reached_by_others(std::string_view region, std::string_view without,
                                           ProbeScope scope) const;

  const ReportIndex& reports_;
  const ClientExperience& clients_;
  const std::set<std::string, std::less<>>& dead_;  // by the current verdicts
};

}  // namespace meridian::verdicts
