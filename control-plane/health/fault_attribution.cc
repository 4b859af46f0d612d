#include "control-plane/health/fault_attribution.h"

#include <algorithm>

namespace meridian::control {
namespace {

using wire::Connectivity;
using wire::PathState;

const wire::HealthObservation* find_observation(const ObserverReport& observer, std::string_view region) {
  const auto found = std::ranges::find(observer.observations, region, &wire::HealthObservation::region);
  return found == observer.observations.end() ? nullptr : &*found;
}

Connectivity reported_connectivity(const ObserverReport& observer, ProbeScope scope) {
  if (!observer.connectivity) {
    return observer.has_external_connectivity.value_or(observer.is_edge) ? Connectivity::kUnknown
                                                                         : Connectivity::kIsolated;
  }
  const auto [worst, best] = std::ranges::minmax(*observer.connectivity);
  const Connectivity of_both = worst == Connectivity::kClientsLosePackets ? worst : best;
  const Connectivity found = scope.family ? (*observer.connectivity)[*scope.family] : of_both;
  const bool has_lost_origins =
      found == Connectivity::kUnknown && observer.has_external_connectivity == false;
  return has_lost_origins ? Connectivity::kIsolated : found;
}

}  // namespace

FaultAttribution::FaultAttribution(std::span<const ObserverReport> reports) {
  for (const ObserverReport& report : reports) {
    if (!report.is_late) observers_by_region_[report.region].push_back(&report);
    for (const wire::HealthObservation& each : report.observations)
      observations_by_target_[each.region].push_back({&report, &each});
  }
}

Blame FaultAttribution::attribute(const ProbeResultWithObserver& failure, ProbeScope scope) const {
  // The network is not the cause if the error is in the answer, or if the next address answers.
  if (path_state(*failure.observation, scope) == PathState::kSteady) return Blame::kTarget;
  const Blame blame = compare_networks(failure, scope);
  // Probes stand in for clients, so the target's real clients have the last word.
  const PathState clients = client_path(failure.observation->region, scope);
  if (blame == Blame::kTarget && clients == PathState::kSteady) return Blame::kPath;
  if (blame == Blame::kPath && clients == PathState::kFailing &&
      client_path(failure.report->region, scope) == PathState::kSteady)
    return Blame::kTarget;
  return blame;
}

// Returns kSteady if the clients of any edge arrive as usual, or else kFailing if those of any have stopped.
PathState FaultAttribution::client_path(std::string_view region, ProbeScope scope) const {
  PathState found = PathState::kUnknown;
  for (const ObserverReport* const observer : observers_in(region)) {
    for (const auto& [port, paths] : observer->client_ports) {
      for (std::size_t family = 0; family < paths.size(); ++family) {
        if ((scope.port != 0 && scope.port != port) || scope.family.value_or(family) != family) continue;
        if (paths[family] == PathState::kSteady) return PathState::kSteady;
        found = std::max(found, paths[family]);
      }
    }
  }
  return found;
}

Blame FaultAttribution::compare_networks(const ProbeResultWithObserver& failure, ProbeScope scope) const {
  const ObserverReport& observer = *failure.report;
  const std::string& target = failure.observation->region;
  const PathState path = path_state(*failure.observation, scope);
  const Connectivity own = connectivity(observer, target, scope);
  const Defence defence = hear_target(failure, scope);
  const bool is_dead = failure.observation->state == wire::RegionHealthState::kDead;
  if (own == Connectivity::kClientsLosePackets) {
    if (defence.connectivity) return Blame::kObserver;
    // Loss that spares the origins does not explain a region that is dead and sends no reports.
    return is_dead && reported_connectivity(observer, scope) == Connectivity::kGood ? Blame::kTarget
                                                                                    : Blame::kUnknown;
  }
  // Packet loss looks the same from both ends, so it takes proof of the observer's network.
  const bool is_credible = measured_connectivity(observer, scope) == Connectivity::kGood ||
                           own >= (path == PathState::kLossy ? Connectivity::kGood : Connectivity::kUnknown);
  // An observer that reaches nothing, not even the running edges next to it, has a fault of its own.
  const auto fails = [&](const auto& each) { return path_state(each, scope) != PathState::kSteady; };
  if (find_observation(observer, observer.region) != nullptr && observer.observations.size() > 1 &&
      std::ranges::all_of(observer.observations, fails) &&
      (!failure.is_inside() || std::ranges::any_of(observers_in(target), &ObserverReport::is_edge)))
    return Blame::kUnknown;
  // An isolated observer would find any region dead, whatever the region's real fault.
  const bool overstates = own == Connectivity::kIsolated && is_dead;
  if ((defence.confirms || defence.connectivity == Connectivity::kClientsLosePackets) &&
      (is_credible || !overstates))
    return Blame::kTarget;
  if (!defence.connectivity)
    return is_credible || observer.reaches_control_nodes ? Blame::kTarget : Blame::kUnknown;
  const Connectivity theirs = *defence.connectivity;
  if (own == Connectivity::kIsolated && theirs == Connectivity::kGood) return Blame::kObserver;
  if (!defence.fails_too) {
    // An observer whose own fetches fail must not take the clients of a region that fetches and reaches it.
    if (observer.has_external_connectivity == false && defence.reaches_origin) return Blame::kUnknown;
    // If both ends have lost the origins while another port answers, the origins are down.
    const bool are_origins_down = std::max(own, theirs) == Connectivity::kIsolated &&
                                  (path == PathState::kFailing || path == PathState::kUnknown) &&
                                  failure.observation->state == wire::RegionHealthState::kUp;
    return is_credible || are_origins_down ? Blame::kTarget : Blame::kUnknown;
  }
  // Only one of the two is known to serve a third location.
  if (is_credible && is_reached_by_others(observer.region, target, scope) == true &&
      is_reached_by_others(target, observer.region, scope) != true)
    return Blame::kTarget;
  const bool lacks_family = theirs == Connectivity::kUnknown && defence.is_good_in_any_family;
  // The loss of the origins does not explain the failure of one port while another works.
  if (path_state(*failure.observation, {scope.family}) == PathState::kSteady) return Blame::kPath;
  if (own == Connectivity::kGood && (theirs == Connectivity::kIsolated || lacks_family))
    return Blame::kTarget;
  return std::min(own, theirs) >= Connectivity::kUnknown ? Blame::kPath : Blame::kUnknown;
}

FaultAttribution::Defence FaultAttribution::hear_target(const ProbeResultWithObserver& failure,
                                                        ProbeScope scope) const {
  const std::string &target = failure.observation->region, &accuser = failure.report->region;
  Defence defence;
  if (target == accuser) return defence;
  // Where edges report, a name server cannot speak for those that have fallen silent.
  const bool are_edges_silent = std::ranges::any_of(observers_in(accuser), &ObserverReport::is_edge) &&
                                std::ranges::none_of(observers_in(target), &ObserverReport::is_edge);
  int failing_lead = 0;
  for (const ObserverReport* const observer : observers_in(target)) {
    const wire::HealthObservation* const inside = find_observation(*observer, target);
    if (inside != nullptr && path_state(*inside, scope) == PathState::kFailing) {
      defence.confirms = defence.confirms || connectivity(*observer, target, scope) >= Connectivity::kUnknown;
      continue;
    }
    if (observer->observations.empty()) continue;
    const Connectivity found = connectivity(*observer, accuser, scope);
    defence.connectivity = std::max(found, defence.connectivity.value_or(found));
    defence.reaches_origin =
        defence.reaches_origin || (observer->is_edge && observer->has_external_connectivity == true);
    defence.is_good_in_any_family =
        defence.is_good_in_any_family || reported_connectivity(*observer, {}) == Connectivity::kGood;
    const wire::HealthObservation* const back = find_observation(*observer, accuser);
    if (back == nullptr) continue;
    const PathState path = path_state(*back, scope);
    if (path >= PathState::kLossy) ++failing_lead;
    if (path == PathState::kSteady) --failing_lead;
  }
  defence.fails_too = failing_lead > 0;
  if (are_edges_silent && defence.fails_too) defence.connectivity.reset();
  return defence;
}

// Rates the observer's network by everything except its probes of `target`.
Connectivity FaultAttribution::connectivity(const ObserverReport& observer, std::string_view target,
                                            ProbeScope scope) const {
  const wire::HealthObservation* const of_target = find_observation(observer, target);
  const bool reaches_target = of_target != nullptr && of_target->state == wire::RegionHealthState::kUp;
  int reached = 0, missed = 0, missed_alone = 0;
  for (const wire::HealthObservation& each : observer.observations) {
    const bool is_own = each.region == observer.region;
    const PathState path = path_state(each, scope);
    // The death of a whole region says nothing about one family.
    if (each.region == target ||
        (scope.family && reaches_target && each.state == wire::RegionHealthState::kDead))
      continue;
    if (path == PathState::kSteady && !is_own) ++reached;
    if (path < PathState::kLossy) continue;
    ++missed;
    const bool has_edges = std::ranges::any_of(observers_in(each.region), &ObserverReport::is_edge);
    if (!is_own && is_reached_by_others(each.region, observer.region, scope).value_or(has_edges))
      ++missed_alone;
  }
  const Connectivity measured = measured_connectivity(observer, scope);
  if (missed_alone > reached) return std::min(measured, Connectivity::kIsolated);
  // An older release calls a region up until several probes have failed, so it cannot prove its network.
  if (!observer.connectivity) return measured;
  // One of the regions that an observer of unknown location reaches may be its own.
  if (reached > (observer.is_located ? 0 : 1)) return Connectivity::kGood;
  // Without other evidence, one fault at the observer is more likely than one in every other region.
  return measured == Connectivity::kUnknown && missed > 0 ? Connectivity::kIsolated : measured;
}

// The observers of a region share an uplink, and only its edges have clients.
Connectivity FaultAttribution::measured_connectivity(const ObserverReport& observer, ProbeScope scope) const {
  const Connectivity own = reported_connectivity(observer, scope);
  if (do_clients_lose_packets(observer.region, scope)) return Connectivity::kClientsLosePackets;
  if (observer.is_edge && observer.has_external_connectivity == true) return own;
  int edges = 0, impaired = 0;
  for (const ObserverReport* const other : observers_in(observer.region)) {
    if (!other->is_edge || other->observations.empty()) continue;
    const Connectivity found = reported_connectivity(*other, scope);
    ++edges;
    impaired += found < Connectivity::kUnknown ? 1 : 0;
  }
  return (own == Connectivity::kUnknown || !observer.is_edge) && impaired > 0 && 2 * impaired >= edges
             ? Connectivity::kIsolated
             : own;
}

bool FaultAttribution::do_clients_lose_packets(std::string_view region, ProbeScope scope) const {
  int lead = 0;
  for (const ObserverReport* const observer : observers_in(region)) {
    if (observer->is_edge && observer->connectivity)
      lead += reported_connectivity(*observer, scope) == Connectivity::kClientsLosePackets ? 1 : -1;
  }
  return lead > 0;
}

// Returns true if most probes from outside `region` and `without` reach `region`, and nullopt if there are
// none.
std::optional<bool> FaultAttribution::is_reached_by_others(std::string_view region, std::string_view without,
                                                           ProbeScope scope) const {
  int yes = 0, no = 0;
  for (const ProbeResultWithObserver& each : observations_of(region)) {
    if (each.report->region == without || each.is_inside() || each.report->is_late) continue;
    const PathState path = path_state(*each.observation, scope);
    if (path != PathState::kUnknown) ++(path == PathState::kSteady ? yes : no);
  }
  return yes + no > 0 ? std::optional(yes >= no) : std::nullopt;
}

bool FaultAttribution::may_object(std::string_view region, ProbeScope scope) const {
  return std::ranges::any_of(observers_in(region), [&](const ObserverReport* observer) {
    const wire::HealthObservation* const inside = find_observation(*observer, region);
    return inside == nullptr || path_state(*inside, scope) != PathState::kFailing;
  });
}

PathState FaultAttribution::path_state(const wire::HealthObservation& seen, ProbeScope scope) {
  if (!seen.paths) {
    constexpr PathState kByState[] = {PathState::kSteady, PathState::kChanging, PathState::kFailing};
    return kByState[static_cast<std::size_t>(seen.state)];
  }
  const auto of_port = std::ranges::find(seen.worse_ports, scope.port, &wire::PortPaths::port);
  const auto& paths = of_port == seen.worse_ports.end() ? *seen.paths : of_port->paths;
  if (scope.family) return paths[*scope.family];
  const auto [best, worst] = std::ranges::minmax(paths);
  return best == PathState::kUnknown ? worst : best;
}

const std::vector<ProbeResultWithObserver>& FaultAttribution::observations_of(std::string_view region) const {
  static const std::vector<ProbeResultWithObserver> kNone;
  const auto found = observations_by_target_.find(region);
  return found == observations_by_target_.end() ? kNone : found->second;
}

const std::vector<const ObserverReport*>& FaultAttribution::observers_in(std::string_view region) const {
  static const std::vector<const ObserverReport*> kNone;
  const auto found = observers_by_region_.find(region);
  return found == observers_by_region_.end() ? kNone : found->second;
}

}  // namespace meridian::control
