#include "lib/verdicts/client_experience.h"

#include <algorithm>
#include <set>

namespace meridian::verdicts {
namespace {

using wire::PathState;

// Any clients that are served outweigh those that are not.
PathState combine_client_paths(PathState a, PathState b) {
  if (are_served(a) == are_served(b)) return are_served(a) ? std::min(a, b) : std::max(a, b);
  return are_served(a) ? a : b;
}

PathState clients_of(const ObserverReport& edge, ProbeScope scope) {
  PathState found = PathState::kUnknown;
  for (const auto& [port, paths] : edge.client_ports) {
    for (std::size_t family = 0; family < paths.size(); ++family) {
      if ((scope.port != 0 && scope.port != port) || scope.family.value_or(family) != family) continue;
      // An edge that cannot fetch does not serve all clients that arrive.
      if (!are_served(paths[family]) || !edge.has_lost_fetches)
        found = combine_client_paths(found, paths[family]);
    }
  }
  // This rating outlasts the clients, whom a failover takes away.
  const bool lose_packets = reported_connectivity(edge, scope) == wire::Connectivity::kClientsLosePackets;
  return lose_packets && found != PathState::kSteady ? PathState::kLossy : found;
}

void add_client_ports(const ObserverReport& edge, std::size_t family, ClientPorts& to) {
  for (const auto& [port, paths] : edge.client_ports)
    to[{port, family}] = combine_client_paths(to[{port, family}], clients_of(edge, {family, port}));
}

std::string_view client_address(const ObserverReport& edge, ProbeScope scope) {
  return edge.client_addresses[scope.family.value_or(0)];
}

bool has_slow_arrivals(const ObserverReport* edge) {
  return std::ranges::any_of(edge->client_ports, [](const wire::PortPaths& each) {
    return std::ranges::count(each.paths, PathState::kLossy) > 0;
  });
}

// An edge whose requests all fail lists its ports, but none as served.
bool may_serve_cache(const ObserverReport& edge) {
  const auto is_served = [](const wire::PortPaths& each) {
    return std::ranges::any_of(each.paths, are_served);
  };
  return clients_of(edge, {}) < PathState::kLossy &&
         (edge.client_ports.empty() || std::ranges::any_of(edge.client_ports, is_served));
}

}  // namespace

PathState ClientExperience::at(std::string_view region, ProbeScope scope, bool is_exact) const {
  bool has_own_edge = false;
  PathState own = PathState::kUnknown, unplaced = own, worst_unplaced = own, others = own;
  for (const ObserverReport* const edge : reports_.observers_in(region)) {
    const std::string_view address = scope.address.empty() ? "" : client_address(*edge, scope);
    PathState& found = address.empty() ? unplaced : address == scope.address ? own : others;
    found = combine_client_paths(found, clients_of(*edge, scope));
    has_own_edge = has_own_edge || &found == &own;
    if (address.empty()) worst_unplaced = std::max(worst_unplaced, clients_of(*edge, scope));
  }
  // Any edge whose address is unknown may be the one at this address.
  if (!scope.address.empty() && are_served(unplaced) != are_served(worst_unplaced))
    unplaced = PathState::kUnknown;
  if (own != PathState::kUnknown || is_exact) return own;
  return has_own_edge && others != health::kRecentlyServed ? combine_client_paths(unplaced, others)
                                                           : unplaced;
}

PathState ClientExperience::last_known(std::string_view region, ProbeScope scope) const {
  PathState found = PathState::kUnknown;
  for (const ObserverReport* const edge : reports_.late_observers()) {
    if (edge->region == region && (scope.address.empty() || client_address(*edge, scope) == scope.address))
      found = combine_client_paths(found, clients_of(*edge, scope));
  }
  return found;
}

bool ClientExperience::do_most_suffer(std::string_view region, ProbeScope scope) const {
  int lead = 0;
  for (const ObserverReport* const observer : reports_.observers_in(region)) {
    if (observer->is_edge && observer->connectivity)
      lead += clients_of(*observer, scope) == PathState::kLossy ? 1 : -1;
  }
  return lead > 0;
}

const ObserverReport* ClientExperience::find_lossy_edge(std::string_view region) const {
  for (const ObserverReport* const edge : reports_.observers_in(region)) {
    if (clients_of(*edge, {0}) == PathState::kLossy || clients_of(*edge, {1}) == PathState::kLossy)
      return edge;
  }
  return nullptr;
}

ClientPorts ClientExperience::by_port(std::string_view region) const {
  ClientPorts ports;
  for (const ObserverReport* const edge : reports_.observers_in(region)) {
    for (std::size_t family = 0; family < edge->client_addresses.size(); ++family)
      add_client_ports(*edge, family, ports);
  }
  return ports;
}

std::map<std::string, ClientPorts> ClientExperience::by_address_and_port(std::string_view region) const {
  std::map<std::string, ClientPorts> addresses;
  for (const ObserverReport* const edge : reports_.observers_in(region)) {
    for (std::size_t family = 0; family < edge->client_addresses.size(); ++family) {
      if (const std::string& address = edge->client_addresses[family]; !address.empty())
        add_client_ports(*edge, family, addresses[address]);
    }
  }
  return addresses;
}

bool ClientExperience::are_requests_delayed(std::string_view region) const {
  return std::ranges::any_of(reports_.observers_in(region), has_slow_arrivals);
}

bool ClientExperience::is_overloaded(std::string_view region) const {
  return std::ranges::any_of(reports_.observers_in(region), &ObserverReport::is_overloaded);
}

bool ClientExperience::is_edge_silent(std::string_view region, ProbeScope scope) const {
  const ReportIndex::Observers& observers = reports_.observers_in(region);
  return !scope.address.empty() && std::ranges::any_of(observers, &ObserverReport::is_edge) &&
         std::ranges::none_of(observers, [&](const ObserverReport* each) {
           const std::string_view address = client_address(*each, scope);
           return each->is_edge && (address.empty() || address == scope.address);
         });
}

std::vector<std::pair<std::string, std::uint16_t>> ClientExperience::failing_ports(
    std::string_view region) const {
  std::vector<std::pair<std::string, std::uint16_t>> failing;
  for (const ObserverReport* const edge : reports_.observers_in(region)) {
    for (const auto& [port, paths] : edge->client_ports) {
      for (std::size_t family = 0; family < paths.size(); ++family) {
        if (paths[family] >= PathState::kLossy && !edge->client_addresses[family].empty())
          failing.emplace_back(edge->client_addresses[family], port);
      }
    }
  }
  return failing;
}

std::optional<std::set<std::string>> ClientExperience::reporting_addresses(std::string_view region) const {
  std::set<std::string> addresses;
  for (const ObserverReport* const each : reports_.observers_in(region)) {
    if (!each->is_edge) continue;
    if (std::ranges::all_of(each->client_addresses, &std::string::empty)) return std::nullopt;
    addresses.insert(each->client_addresses.begin(), each->client_addresses.end());
  }
  return addresses;
}

std::vector<std::string> ClientExperience::impaired_addresses(std::string_view region) const {
  std::vector<std::string> addresses;
  for (const ObserverReport* const edge : reports_.observers_in(region)) {
    const bool is_cut_off = edge->has_lost_fetches && is_isolated(*edge);
    for (std::size_t family = 0; family < edge->client_addresses.size(); ++family) {
      if (!edge->client_addresses[family].empty() &&
          (is_cut_off || clients_of(*edge, {family}) == PathState::kLossy))
        addresses.push_back(edge->client_addresses[family]);
    }
  }
  return addresses;
}

bool ClientExperience::can_fetch(std::string_view region) const {
  return std::ranges::any_of(reports_.observers_in(region), [](const ObserverReport* each) {
    return each->is_edge && !each->has_lost_fetches && !is_isolated(*each);
  });
}

bool ClientExperience::has_lost_origins(std::string_view region) const {
  return std::ranges::any_of(reports_.observers_in(region), &ObserverReport::is_edge) && !can_fetch(region);
}

bool ClientExperience::has_lost_origins_and_relays(const ObserverReport& edge) const {
  // An edge that nobody reaches has no fetches that could fail.
  const bool is_cut_off = is_isolated(edge) && clients_of(edge, {}) == PathState::kFailing &&
                          std::ranges::any_of(reports_.observations_of(edge.region), [](const auto& each) {
                            return each.observation->shows_failure();
                          });
  if (!edge.has_lost_fetches && !is_cut_off) return false;
  int relays = 0, lost_relays = 0;
  for (const wire::HealthObservation& seen : edge.observations) {
    if (!can_fetch(seen.region)) continue;
    ++relays;
    lost_relays +=
        seen.state == wire::RegionHealthState::kDead && path_state(seen, {}) == PathState::kFailing ? 1 : 0;
  }
  return relays > 0 && lost_relays == relays;
}

// The edges of a region share their clients, whose own networks therefore do not explain a difference.
bool ClientExperience::loses_packets_alone(const ObserverReport& edge, std::size_t family) const {
  const auto loses_packets = [family](const ObserverReport& each) {
    return reported_connectivity(each, {family}) == wire::Connectivity::kClientsLosePackets;
  };
  if (!loses_packets(edge)) return false;
  // One client's download can cause that rating, so the new connections must differ too.
  const auto is_served_only_there = [&](const wire::PortPaths& there) {
    const auto here = std::ranges::find(edge.client_ports, there.port, &wire::PortPaths::port);
    return there.paths[family] == PathState::kSteady &&
           (here == edge.client_ports.end() || !are_served(here->paths[family]));
  };
  // No port is steady while distant clients arrive from a region that has failed.
  const bool has_failing_port = std::ranges::any_of(edge.client_ports, [family](const wire::PortPaths& each) {
    return each.paths[family] >= PathState::kLossy;
  });
  int lead = 0;
  for (const ObserverReport* const each : reports_.observers_in(edge.region)) {
    if (loses_packets(*each))
      --lead;
    else if (std::ranges::any_of(each->client_ports, is_served_only_there) ||
             (has_failing_port && each->is_edge &&
              reported_connectivity(*each, {family}) == wire::Connectivity::kGood))
      ++lead;
  }
  return lead >= 0;
}

std::vector<wire::AddressFault> ClientExperience::reported_faults(std::string_view region) const {
  std::set<std::string_view> working;  // edges may share an address
  std::vector<wire::AddressFault> faults;
  for (const ObserverReport* const edge : reports_.observers_in(region)) {
    for (std::size_t family = 0; family < edge->client_addresses.size(); ++family) {
      const std::string& address = edge->client_addresses[family];
      if (address.empty()) continue;
      const char* const why = has_lost_origins_and_relays(*edge)
                                  ? ": it reaches no origin, and no region that does"
                              : loses_packets_alone(*edge, family)
                                  ? ": its clients lose packets, unlike those of the region's other edges"
                                  : nullptr;
      if (why != nullptr)
        faults.push_back({address, "", wire::AddressFaultState::kFailing, edge->observer + why});
      else
        working.insert(address);
    }
  }
  std::erase_if(faults, [&](const wire::AddressFault& each) { return working.contains(each.address); });
  return faults;
}

bool ClientExperience::is_last_resort(std::string_view region) const {
  const bool may_serve = std::ranges::any_of(reports_.observers_in(region), [](const ObserverReport* each) {
    return each->is_edge && !each->has_lost_fetches;
  });
  bool has_others = false;
  for (const auto& [other, observers] : reports_.observers_by_region()) {
    for (const ObserverReport* const each : observers) {
      if (other == region || !each->is_edge) continue;
      // An edge without origins still serves its cache, which is better than a region that may be dead.
      if (!each->has_lost_fetches || (!may_serve && may_serve_cache(*each))) return false;
      has_others = true;
    }
  }
  return has_others;
}

}  // namespace meridian::verdicts
