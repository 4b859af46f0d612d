#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "control-plane/health/observer_report.h"

namespace meridian::control {

// The party that a failed probe is attributed to.
enum class Blame : std::uint8_t {
  kTarget,
  kPath,  // both ends fail each other and reach everything else, or the target's clients are served
  kObserver,
  kUnknown,
};

// The kind of traffic that a vote is about. A fault of a network may hit one family or one port only, so
// evidence counts only for its own kind.
struct ProbeScope {
  std::optional<std::size_t> family = {};  // an index into wire::ByFamily; nullopt for the better family
  std::uint16_t port = 0;                  // 0 for the best port
};

// Decides whose fault a failed probe is, by comparing how well the two ends reach third parties
// (docs/internals/health-voting.md). Must not outlive the reports.
class FaultAttribution {
 public:
  explicit FaultAttribution(std::span<const ObserverReport> reports);

  Blame attribute(const ProbeResultWithObserver& failure, ProbeScope scope) const;
  // Returns true if the region's own observers may yet show that a failure is not its fault.
  bool may_object(std::string_view region, ProbeScope scope) const;
  // Returns true if the clients of most of the region's edges lose more packets than usual.
  bool do_clients_lose_packets(std::string_view region, ProbeScope scope) const;
  const std::vector<ProbeResultWithObserver>& observations_of(std::string_view region) const;
  static wire::PathState path_state(const wire::HealthObservation& seen, ProbeScope scope);

 private:
  struct Defence {
    std::optional<wire::Connectivity> connectivity;  // nullopt if no observer of the region reports
    bool confirms = false;                           // the failure also shows from inside the region
    bool fails_too = false;                          // its probes in the opposite direction fail
    bool is_good_in_any_family = false;
    bool reaches_origin = false;
  };
  Blame compare_networks(const ProbeResultWithObserver& failure, ProbeScope scope) const;
  wire::PathState client_path(std::string_view region, ProbeScope scope) const;
  Defence hear_target(const ProbeResultWithObserver& failure, ProbeScope scope) const;
  wire::Connectivity connectivity(const ObserverReport& observer, std::string_view target,
                                  ProbeScope scope) const;
  wire::Connectivity measured_connectivity(const ObserverReport& observer, ProbeScope scope) const;
  std::optional<bool> is_reached_by_others(std::string_view region, std::string_view without,
                                           ProbeScope scope) const;
  const std::vector<const ObserverReport*>& observers_in(std::string_view region) const;

  std::map<std::string_view, std::vector<ProbeResultWithObserver>> observations_by_target_;
  std::map<std::string_view, std::vector<const ObserverReport*>> observers_by_region_;  // without late ones
};

}  // namespace meridian::control
