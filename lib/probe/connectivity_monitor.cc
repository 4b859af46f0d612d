#include "lib/probe/connectivity_monitor.h"

#include <algorithm>
#include <functional>
#include <ranges>
#include <span>
#include <utility>

#include "lib/health/fault_reasons.h"
#include "lib/net/routed_network.h"

namespace meridian::probe {
namespace {

using wire::Connectivity;
using ProbedRegions = std::span<const health::RegionProbeResults>;

constexpr std::int64_t kTicksPerSecond = 4;
// An incident outlasts its last failed probe, so that sporadic losses belong to one incident.
constexpr std::int64_t kIncidentTailTicks = 8 * kTicksPerSecond;
// From this time after a new failure, origins are checked only once a second.
constexpr std::int64_t kFastCheckTicks = 60 * kTicksPerSecond;
constexpr int kMinCleanConnects = 12;
// Latencies that tell the observer's location from others. A probe takes two or three round trips.
constexpr std::int64_t kMaxLocalConnectMs = 3, kMaxLocalProbeMs = 15, kMinRemoteProbeMs = 30;

std::vector<const health::RegionProbeResults*> regions_in(const Cidr& network, ProbedRegions regions) {
  std::vector<const health::RegionProbeResults*> found;
  for (const health::RegionProbeResults& region : regions) {
    const auto is_inside = [&](const health::AddressProbeResults& each) {
      const Result<SocketAddress> address = SocketAddress::from_ip(each.host, 0);
      return address && network.contains(*address);
    };
    if (std::ranges::any_of(region.addresses, is_inside)) found.push_back(&region);
  }
  return found;
}

std::optional<std::int64_t> min_probe_ms(const health::RegionProbeResults& region) {
  std::optional<std::int64_t> lowest;
  for (const health::AddressProbeResults& address : region.addresses) {
    if (const auto ms = address.probes->path().min_latency_ms()) lowest = std::min(*ms, lowest.value_or(*ms));
  }
  return lowest;
}

bool is_remote_region(const health::RegionProbeResults& region) {
  return min_probe_ms(region).value_or(0) >= kMinRemoteProbeMs;
}

// Returns true if the origin is closer than the other regions, so that it proves nothing about the uplink.
bool is_local_origin(const OriginReachabilityCheck::Origin& origin, ProbedRegions regions) {
  if (origin.path.min_latency_ms() <= kMaxLocalConnectMs && std::ranges::any_of(regions, is_remote_region))
    return true;
  const Cidr network = routed_network_of(origin.address);
  return network.contains(origin.source) && regions_in(network, regions).size() < regions.size();
}

bool reaches_other_region(ProbedRegions regions, const health::RegionProbeResults& own) {
  const auto is_steady = [](const auto& each) {
    return each.probes->path().state() == wire::PathState::kSteady;
  };
  return std::ranges::any_of(regions, [&](const health::RegionProbeResults& each) {
    return &each != &own && std::ranges::any_of(each.addresses, is_steady);
  });
}

// Returns true if the observer reaches only the edges next to it, and most of them are isolated. Edges know
// more, because they fetch real responses, and firewalls admit them to the origins.
bool shares_isolation(ProbedRegions regions, const std::optional<std::string>& location) {
  return std::ranges::any_of(regions, [&](const health::RegionProbeResults& region) {
    int lead = 0;
    for (const health::AddressProbeResults& address : region.addresses)
      lead += address.is_isolated ? 1 : address.probes->was_last_probe_answered() ? -1 : 0;
    return lead > 0 && location.value_or(region.region) == region.region &&
           !reaches_other_region(regions, region);
  });
}

bool has_never_reached_others(ProbedRegions regions, const std::optional<std::string>& location) {
  const auto is_other = [&](const health::RegionProbeResults& each) { return each.region != location; };
  return std::ranges::any_of(regions, is_other) && std::ranges::none_of(regions, [&](const auto& each) {
           return is_other(each) && min_probe_ms(each);
         });
}

bool is_lost_region(const health::RegionProbeResults& region) {
  return std::ranges::all_of(region.addresses, [](const health::AddressProbeResults& each) {
    return each.probes->path().state() == wire::PathState::kFailing;
  });
}

// Returns true if the path to some address neither works nor fails steadily.
bool loses_some_probes(ProbedRegions regions) {
  return std::ranges::any_of(regions, [](const health::RegionProbeResults& region) {
    return std::ranges::any_of(region.addresses, [](const health::AddressProbeResults& each) {
      const wire::PathState path = each.probes->path().state();
      return path == wire::PathState::kChanging || path == wire::PathState::kLossy;
    });
  });
}

bool refuses_probes(const health::RegionProbeResults& region) {
  return std::ranges::all_of(region.addresses,
                             [](const auto& each) { return each.probes->was_last_failure_refusal(); });
}

// Returns true if the observer has lost all regions, and one fault of its own is the simpler explanation. One
// fault does not cause both refusals and timeouts.
bool has_lost_several_regions(ProbedRegions regions) {
  return regions.size() > 1 && std::ranges::all_of(regions, is_lost_region) &&
         std::ranges::all_of(regions, refuses_probes) == std::ranges::any_of(regions, refuses_probes);
}

// Returns true if the observer has lost all regions except its own, and something else besides one region.
bool is_cut_off(ProbedRegions regions, const std::optional<std::string>& location, bool has_lost_origins) {
  int lost = has_lost_origins ? 1 : 0;
  for (const health::RegionProbeResults& region : regions) {
    if (region.is_own || region.region == location) continue;
    if (!is_lost_region(region)) return false;
    ++lost;
  }
  return lost > 1;
}

// Returns false if all failed probes were refused, which the size of their packets does not explain.
bool may_lose_large_packets(ProbedRegions regions) {
  return std::ranges::any_of(regions, [](const health::RegionProbeResults& region) {
    return std::ranges::any_of(region.addresses, [](const health::AddressProbeResults& each) {
      return each.probes->path().state() > wire::PathState::kSteady &&
             !each.probes->was_last_failure_refusal();
    });
  });
}

// Returns true if no other region answers as quickly as usual. Timeouts alone may be the other regions'
// fault.
bool is_uplink_slow(ProbedRegions regions, bool is_isolated) {
  auto probes = regions | std::views::filter(std::not_fn(&health::RegionProbeResults::is_own)) |
                std::views::transform(&health::RegionProbeResults::addresses) | std::views::join |
                std::views::transform(&health::AddressProbeResults::probes);
  const auto is_quick = [](const health::ProbeState* each) {
    return each->was_last_probe_answered() && !each->was_last_probe_delayed();
  };
  return std::ranges::none_of(probes, is_quick) && std::ranges::any_of(probes, [&](const auto* each) {
           return each->was_last_probe_delayed() && (is_isolated || each->was_last_probe_answered());
         });
}

// Origins may log padding, and firewalls may ban its sender. So after the checks that prove a path, each
// pause is three times as long as the failure has lasted.
std::int64_t next_padding_age_ticks(std::int64_t age_ticks) {
  return age_ticks < kMinCleanConnects ? age_ticks + 1 : 4 * age_ticks;
}

// Each loss takes as many further connections to outweigh as the proof takes.
bool is_proven(const health::PathHistory& path) {
  return path.attempts() >= kMinCleanConnects * (1 + path.losses());
}
bool is_lost(const OriginReachabilityCheck::Origin* origin) {
  // Ordinary packet loss proves nothing either way.
  const health::PathHistory& path = origin->path;
  return path.losses() > 0 && !is_proven(path) &&
         (path.attempts() < 2 * kMinCleanConnects || path.losses() > 3);
}

// Returns true if the only other region also has the origins. It may then be the one that refuses
// connections.
bool is_one_location_lost(const OriginReachabilityCheck& check, ProbedRegions regions) {
  const std::vector<const OriginReachabilityCheck::Origin*> origins = check.references();
  return regions.size() == 1 && !origins.empty() && std::ranges::none_of(origins, [&](const auto* each) {
           return regions_in(routed_network_of(each->address), regions).empty();
         });
}

// The numbers of regions whose probes pass on all ports and families, and of those whose probes do not.
struct RegionCounts {
  int steady = 0, troubled = 0;
  // Enough steady regions prove the observer's network without the origins.
  int unexplained_failures() const { return steady < 3 ? troubled : 0; }
};

RegionCounts count_regions(ProbedRegions regions, health::AddressFamily unusable) {
  RegionCounts counts;
  for (const health::RegionProbeResults& region : regions) {
    const health::RegionPaths paths = health::summarize_paths(region, unusable);
    wire::PathState worst = std::ranges::max(paths.best);
    for (const wire::PortPaths& port : paths.worse_ports)
      worst = std::max(worst, std::ranges::max(port.paths));
    counts.steady += worst == wire::PathState::kSteady ? 1 : 0;
    counts.troubled += worst > wire::PathState::kSteady ? 1 : 0;
  }
  return counts;
}

}  // namespace

ConnectivityMonitor::ConnectivityMonitor(Dependencies parts)
    : parts_(std::move(parts)), origins_(parts_.loop), timer_(parts_.loop, [this] { update(); }) {
  timer_.arm(1);
}

void ConnectivityMonitor::configure(const std::vector<std::string>& origins,
                                    std::shared_ptr<Resolver> resolver,
                                    std::vector<SocketAddress> own_addresses,
                                    const health::HealthCheckRules& rules) {
  own_addresses_ = std::move(own_addresses);
  // A delay that makes a probe of several round trips slow must also show in one round trip.
  origins_.configure(origins, std::move(resolver), rules.slow_ms / 4);
}

void ConnectivityMonitor::update() {
  timer_.arm(1000 / kTicksPerSecond);
  const Regions regions = parts_.probe_results();
  const bool is_full_second = ++ticks_ % kTicksPerSecond == 0;
  const RegionCounts counts = count_regions(regions, unusable_family(regions));
  const int failures = counts.unexplained_failures();
  if (failures > std::exchange(failures_, failures)) {
    new_failure_tick_ = ticks_;
    padding_age_ticks_ = 0;
  }
  if (failures > 0) {
    if (ticks_ >= incident_end_tick_) {
      origins_.clear_attempts();
      incident_start_tick_ = ticks_;
    }
    incident_end_tick_ = ticks_ + kIncidentTailTicks;
  }
  const bool is_incident = ticks_ < incident_end_tick_;
  if (!regions.empty()) origins_.discover_if_due();
  // The probes of another region carry large packets too. A name server may also probe its own region.
  if (is_incident)
    check_origins(counts.steady <= (parts_.client_traffic ? 0 : 1) && may_lose_large_packets(regions));
  const std::optional<bool> reached_origin = reaches_origin_;
  const health::ClientTraffic traffic =
      parts_.client_traffic ? parts_.client_traffic() : health::ClientTraffic();
  if (parts_.client_traffic) {
    reaches_origin_ = fetches_.sample_and_check_reachable(parts_.loop.now_ms(), traffic.origin_answers,
                                                          traffic.origin_failures);
    if (is_full_second) {
      clients_.record(traffic, is_incident);
      arrivals_.record(traffic);
      ingress_.record(traffic);
      load_.record(traffic.requests, is_uplink_slow(regions, isolation_ != health::Isolation::kNone));
    }
    if (clients_.do_misses_hang()) reaches_origin_ = false;
  }
  wire::ObserverNetwork network;
  network.location = is_full_second ? infer_location(regions) : network_.location;
  network.is_served_by_relays = clients_.is_served_by_relays();
  network.is_closed = ingress_.is_closed();
  network.is_overloaded = load_.is_overloaded();
  network.client_ports =
      arrivals_.ports(is_incident ? static_cast<int>((ticks_ - incident_start_tick_) / kTicksPerSecond) : 0);
  if (clients_.do_all_requests_fail()) {
    for (wire::PortPaths& port : network.client_ports)
      std::ranges::replace_if(port.paths, health::are_served, wire::PathState::kUnknown);
  }
  if (is_incident) network.connectivity = rate_by_origins(regions);
  // An observer that has never reached anything has a fault that is older than its process.
  const bool was_always_cut_off = ticks_ >= kTicksPerSecond && origins_.has_origins() &&
                                  origins_.references().empty() &&
                                  has_never_reached_others(regions, network.location);
  if (was_always_cut_off) network.connectivity.fill(Connectivity::kIsolated);
  const bool is_probed_by_edges = std::ranges::max(traffic.is_probed_by_edges);
  health::Isolation isolation = health::Isolation::kNone;
  if (std::ranges::max(network.connectivity) == Connectivity::kIsolated) {
    if (!is_one_location_lost(origins_, regions)) isolation = health::Isolation::kIsolated;
    const bool is_probed = traffic.is_probed_by_serving_edge ||
                           (isolation == health::Isolation::kIsolated && is_probed_by_edges);
    // A lossy path passes some probes in each direction, whichever end is at fault.
    const bool is_one_way = is_probed && !loses_some_probes(regions);
    if (clients_.do_clients_suffer() || has_lost_several_regions(regions) || is_one_way ||
        (has_never_reached_others(regions, network.location) && parts_.client_traffic &&
         traffic.requests == 0))
      isolation = health::Isolation::kOwnFault;
  }
  if (is_cut_off(regions, network.location, isolation != health::Isolation::kNone)) parts_.cut_off();
  const bool has_lost_egress = is_probed_by_edges && has_lost_several_regions(regions);
  // Satisfied clients do not outweigh lost origins: outgoing connections can fail alone.
  for (std::size_t family = 0; family < network.connectivity.size(); ++family) {
    Connectivity& rating = network.connectivity[family];
    const Connectivity by_clients = clients_.connectivity(family);
    if (by_clients == Connectivity::kClientsLosePackets) rating = by_clients;
    if (rating != Connectivity::kUnknown) continue;
    if (clients_.have_clients_vanished() || has_lost_egress)
      rating = Connectivity::kIsolated;
    else if (!origins_.has_origins() || !origins_.references().empty())
      rating = by_clients;
  }
  if (std::ranges::max(network.connectivity) == Connectivity::kIsolated)
    isolation = std::max(isolation, health::Isolation::kSuspected);
  discount_old_failures(regions, network.connectivity);
  network.is_merely_lossy = is_incident && std::ranges::min(network.connectivity) < Connectivity::kUnknown &&
                            std::ranges::any_of(
                                origins_.references(),
                                [&](const OriginReachabilityCheck::Origin* each) {
                                  return each->path.passes_despite_loss() && !is_local_origin(*each, regions);
                                });
  const bool has_changed =
      network != network_ || isolation != isolation_ || reaches_origin_ != reached_origin;
  network_ = std::move(network);
  isolation_ = isolation;
  if (has_changed) parts_.changed();
}

void ConnectivityMonitor::check_origins(bool suspects_large_packets) {
  const std::int64_t age_ticks = ticks_ - new_failure_tick_;
  if (age_ticks >= kFastCheckTicks && ticks_ % kTicksPerSecond != 0) return;
  const bool sends_padding = suspects_large_packets && age_ticks >= padding_age_ticks_;
  if (sends_padding) padding_age_ticks_ = next_padding_age_ticks(age_ticks);
  origins_.check(sends_padding);
}

bool ConnectivityMonitor::serves_clients() const {
  const auto is_steady = [](const wire::PortPaths& each) {
    return std::ranges::count(each.paths, wire::PathState::kSteady) > 0;
  };
  return reaches_origin_ != false && std::ranges::min(network_.connectivity) >= Connectivity::kUnknown &&
         std::ranges::any_of(network_.client_ports, is_steady);
}

// Probes remember packet loss for longer than the checks of the origins do. A network that works now does not
// show that it worked when they failed.
void ConnectivityMonitor::discount_old_failures(const Regions& regions,
                                                wire::ByFamily<Connectivity>& ratings) {
  const auto is_failing = [](const health::RegionProbeResults& region) {
    return !std::ranges::all_of(region.addresses,
                                [](const auto& each) { return each.probes->was_last_probe_successful(); });
  };
  are_failures_own_ = std::ranges::max(ratings) < Connectivity::kUnknown ||
                      (are_failures_own_ && std::ranges::none_of(regions, is_failing));
  if (are_failures_own_) std::ranges::replace(ratings, Connectivity::kGood, Connectivity::kUnknown);
}

health::AddressFamily ConnectivityMonitor::unusable_family(const Regions& regions) const {
  const health::AddressFamily family = health::find_unusable_address_family(regions);
  return clients_.has_served(family == health::AddressFamily::kIpv6 ? 1 : 0) ? health::AddressFamily::kNone
                                                                             : family;
}

std::vector<wire::AddressFault> ConnectivityMonitor::find_stranded_edges(
    const health::RegionProbeResults& region, const Regions& regions) const {
  std::vector<wire::AddressFault> faults;
  if (isolation_ < health::Isolation::kIsolated || reaches_other_region(regions, region)) return faults;
  for (const health::AddressProbeResults& address : region.addresses) {
    if (address.is_stranded && !address.host.empty())
      faults.push_back(
          {address.host, "", wire::AddressFaultState::kFailing, std::string(health::kStrandedReason)});
  }
  return faults;
}

std::optional<std::string> ConnectivityMonitor::infer_location(const Regions& regions) const {
  std::vector<SocketAddress> addresses = own_addresses_;
  for (const OriginReachabilityCheck::Origin* origin : origins_.references())
    addresses.push_back(origin->source);
  for (const SocketAddress& address : addresses) {
    const auto nearby = regions_in(routed_network_of(address), regions);
    if (nearby.size() == 1) return nearby.front()->region;
  }
  const auto remote = static_cast<std::size_t>(std::ranges::count_if(regions, is_remote_region));
  // A region that has never answered says nothing about distances.
  const auto is_near = [](const health::RegionProbeResults& each) {
    return min_probe_ms(each) && !is_remote_region(each);
  };
  if (remote == 0 || std::ranges::count_if(regions, is_near) > 1) return std::nullopt;
  const auto nearest = std::ranges::find_if(regions, is_near);
  if (nearest == regions.end()) return "";
  return min_probe_ms(*nearest) <= kMaxLocalProbeMs ? std::optional(nearest->region) : std::nullopt;
}

wire::ByFamily<Connectivity> ConnectivityMonitor::rate_by_origins(const Regions& regions) const {
  const std::vector<const OriginReachabilityCheck::Origin*> origins = origins_.references();
  if (clients_.were_origins_down()) return {Connectivity::kUnknown, Connectivity::kUnknown};
  if (clients_.have_fetches_failed() ||
      (!parts_.client_traffic && shares_isolation(regions, network_.location)))
    return {Connectivity::kIsolated, Connectivity::kIsolated};
  // The best origin counts, because any one of them may have failed by itself.
  wire::ByFamily<std::optional<Connectivity>> best;
  for (const OriginReachabilityCheck::Origin* origin : origins) {
    const health::PathHistory& path = origin->path;
    const bool may_be_local =
        path.min_latency_ms() <= kMaxLocalConnectMs && std::ranges::any_of(origins, is_lost);
    const bool is_proof = !may_be_local && is_proven(path) && !is_local_origin(*origin, regions);
    std::optional<Connectivity>& rating = best[origin->address.family() == AF_INET6 ? 1 : 0];
    rating = std::max(rating, std::optional(is_lost(origin) ? Connectivity::kIsolated
                                            : is_proof      ? Connectivity::kGood
                                                            : Connectivity::kUnknown));
  }
  // A family without origins shares the isolation of the other, but not its proof.
  const Connectivity shared =
      std::min(std::max(best[0], best[1]).value_or(Connectivity::kUnknown), Connectivity::kUnknown);
  return {best[0].value_or(shared), best[1].value_or(shared)};
}

}  // namespace meridian::probe
