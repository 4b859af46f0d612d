#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>
#include <vector>

#include "lib/verdicts/observer_report.h"

namespace meridian::verdicts {

// The kind of traffic that a vote is about. A fault of a network may hit one family or one port only, so
// evidence counts only for its own kind.
struct ProbeScope {
  std::optional<std::size_t> family = {};  // an index into wire::ByFamily; nullopt for the better family
  std::uint16_t port = 0;                  // 0 for the best port
  std::string_view address = {};           // empty for the best address
};

wire::PathState path_state(const wire::HealthObservation& seen, ProbeScope scope);
wire::Connectivity reported_connectivity(const ObserverReport& observer, ProbeScope scope);
bool is_isolated(const ObserverReport& observer);  // in both families

// The reports of one count, by target and by sender. Must not outlive the reports.
class ReportIndex {
 public:
  using Observers = std::vector<const ObserverReport*>;
  explicit ReportIndex(std::span<const ObserverReport> reports);

  const std::vector<ProbeResultWithObserver>& observations_of(std::string_view region) const;
  const auto& observations_by_region() const { return observations_by_target_; }
  const Observers& late_observers() const { return late_observers_; }
  // These two leave out the observers whose reports are late.
  const Observers& observers_in(std::string_view region) const;
  const std::map<std::string_view, Observers>& observers_by_region() const { return observers_by_region_; }
  bool refuses_connections(std::string_view region) const;

 private:
  bool is_behind_slow_paths(std::string_view region) const;

  std::map<std::string_view, std::vector<ProbeResultWithObserver>> observations_by_target_;
  std::map<std::string_view, Observers> observers_by_region_;
  Observers late_observers_;
};

}  // namespace meridian::verdicts
