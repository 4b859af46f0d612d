#include "lib/verdicts/region_doubts.h"

#include <algorithm>

namespace meridian::verdicts {
namespace {

bool gets_answers_on_all_ports(const wire::HealthObservation& seen, ProbeScope scope) {
  const auto fails = [](const wire::PortPaths& each) {
    return std::ranges::max(each.paths) == wire::PathState::kFailing;
  };
  return seen.state != wire::RegionHealthState::kDead &&
         path_state(seen, scope) != wire::PathState::kFailing &&
         std::ranges::none_of(seen.worse_ports, fails);
}

}  // namespace

// Returns true if a verdict names a fault that may make the observer's probes fail. A name server, or an edge
// that does not know its address, may share any fault of its region.
bool RegionDoubts::is_found_faulty(const ObserverReport& observer) const {
  const auto may_be_own = [&](const std::string& address) {
    const std::string& own = observer.client_addresses[wire::family_index(address)];
    return own.empty() || own == address;
  };
  const auto faulty = faulty_addresses_.find(observer.region);
  return dead_.contains(observer.region) ||
         (faulty != faulty_addresses_.end() &&
          (faulty->second.empty() || std::ranges::any_of(faulty->second, may_be_own)));
}

bool RegionDoubts::has_verdict(std::string_view region, const std::string& address) const {
  const auto faulty = faulty_addresses_.find(region);
  return faulty != faulty_addresses_.end() && (faulty->second.empty() || faulty->second.contains(address));
}

// Returns true if the observer finds failures in several regions and all that it probes, although another
// location finds none in each.
bool RegionDoubts::fails_alone(const ObserverReport& observer) const {
  const auto is_served = [&](const ProbeResultWithObserver& each) {
    return !each.is_inside() && each.report->region != observer.region &&
           !each.observation->shows_failure() &&
           path_state(*each.observation, {}) == wire::PathState::kSteady;
  };
  int regions = 0;
  for (const wire::HealthObservation& seen : observer.observations) {
    if (seen.region == observer.region || dead_.contains(seen.region)) continue;
    if (!seen.shows_failure() || std::ranges::none_of(reports_.observations_of(seen.region), is_served))
      return false;
    ++regions;
  }
  return regions > 1;
}

std::string RegionDoubts::find_doubt_in_observers(std::string_view region) const {
  for (const ObserverReport* const each : reports_.observers_in(region)) {
    if (each->is_edge && !is_found_faulty(*each) && fails_alone(*each))
      return each->observer + ": its outgoing probes fail at all other regions, which others reach";
  }
  return {};
}

bool RegionDoubts::has_known_fault(const ObserverReport& observer) const {
  return is_found_faulty(observer) || fails_alone(observer) || is_isolated(observer) ||
         clients_.do_most_suffer(observer.region, {});
}

double RegionDoubts::share_with_failures(std::string_view region) const {
  double failed = 0;
  for (const ProbeResultWithObserver& each : reports_.observations_of(region)) {
    const wire::HealthObservation& seen = *each.observation;
    const bool is_clean = !seen.shows_failure() && seen.worse_ports.empty() &&
                          (!seen.paths || std::ranges::max(*seen.paths) <= wire::PathState::kSteady);
    const auto is_known = [&](const wire::AddressFault& fault) { return has_verdict(region, fault.address); };
    const bool is_explained = seen.faults && !seen.faults->empty() && seen.abstains.empty() &&
                              std::ranges::all_of(*seen.faults, is_known);
    if (!is_clean && !is_explained && !has_known_fault(*each.report)) ++failed;
  }
  return failed == 0 ? 0 : failed / static_cast<double>(reports_.observations_of(region).size());
}

// Many clients lack IPv6, so it does not vouch for a region that has IPv4 addresses too.
ProbeScope RegionDoubts::main_family(std::string_view region) const {
  const auto probes_ipv4 = [](const ProbeResultWithObserver& each) {
    return path_state(*each.observation, {0}) != wire::PathState::kUnknown ||
           std::ranges::any_of(each.observation->abstains,
                               [](const std::string& address) { return wire::family_index(address) == 0; });
  };
  return std::ranges::any_of(reports_.observations_of(region), probes_ipv4) ? ProbeScope{0} : ProbeScope{};
}

bool RegionDoubts::has_evidence_of_service(std::string_view region) const {
  const ProbeScope scope = main_family(region);
  return are_served(clients_.at(region, scope)) ||
         std::ranges::any_of(reports_.observations_of(region), [&](const ProbeResultWithObserver& each) {
           if (each.is_inside() || !each.report->is_located) return false;
           // An observer's own fault explains the probes that it loses, but not those that pass.
           return is_found_faulty(*each.report)
                      ? gets_answers_on_all_ports(*each.observation, scope)
                      : !has_known_fault(*each.report) &&
                            path_state(*each.observation, scope) == wire::PathState::kSteady;
         });
}

std::string RegionDoubts::find_lack_of_evidence(std::string_view region) const {
  const auto is_reached = [&](ProbeScope scope) {
    return std::ranges::any_of(reports_.observations_of(region), [&](const ProbeResultWithObserver& each) {
      const wire::PathState path = path_state(*each.observation, scope);
      return !each.is_inside() && each.observation->state == wire::RegionHealthState::kUp &&
             (!scope.family || (path != wire::PathState::kUnknown && path != wire::PathState::kFailing));
    });
  };
  if (has_evidence_of_service(region) || is_reached(main_family(region))) return {};
  for (const auto& [location, observers] : reports_.observers_by_region()) {
    if (location != region && observers.front()->connectivity)
      return observers.front()->observer + ": no probe from outside the region succeeds" +
             (is_reached({}) ? " by IPv4" : "");
  }
  if (clients_.at(region, {}) == wire::PathState::kFailing && !dead_.empty())
    return reports_.observers_in(region).front()->observer +
           ": clients have stopped arriving, and no other region can probe";
  return {};
}

std::string RegionDoubts::find_doubt_in_clients(std::string_view region) const {
  if (const ObserverReport* const edge = clients_.find_lossy_edge(region))
    return edge->observer + ": its own clients lose many more packets than usual";
  // An observer's own fault does not explain its probes of a port whose clients suffer too.
  for (const auto& [report, seen] : reports_.observations_of(region)) {
    for (const auto& [port, paths] : seen->worse_ports) {
      for (std::size_t family = 0; family < paths.size(); ++family) {
        if (std::min(paths[family], clients_.at(region, {family, port})) >= wire::PathState::kLossy)
          return report->observer + ": its probes of port " + std::to_string(port) +
                 " fail, and clients suffer there or have stopped arriving";
      }
    }
  }
  return {};
}

}  // namespace meridian::verdicts
