#include "lib/probe/connectivity_monitor.h"

#include <algorithm>
#include <span>
#include <utility>

#include "lib/net/routed_network.h"

namespace meridian::probe {
namespace {

using wire::Connectivity;
using ProbedRegions = std::span<const health::RegionProbeResults>;

constexpr std::int64_t kTicksPerSecond = 4;
// An incident outlasts its last failed probe, so that sporadic losses belong to one incident.
constexpr std::int64_t kIncidentTailTicks = 8 * kTicksPerSecond;
// After this part of an incident, origins are checked only once a second.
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

// Judges an observer that has never reached an origin. Either the fault is older than the process, which has
// then never reached another region. Or a firewall admits only edges, and those that answer must tell.
bool seems_isolated(ProbedRegions regions, const std::optional<std::string>& location) {
  int others = 0, ever_reached = 0, answering = 0, isolated = 0;
  for (const health::RegionProbeResults& region : regions) {
    others += region.region != location ? 1 : 0;
    ever_reached += region.region != location && min_probe_ms(region) ? 1 : 0;
    for (const health::AddressProbeResults& address : region.addresses) {
      answering += address.probes->was_last_probe_answered() ? 1 : 0;
      isolated += address.is_isolated && location.value_or(region.region) == region.region ? 1 : 0;
    }
  }
  return (others > 0 && ever_reached == 0) || 2 * isolated > answering;
}

// Returns true if probes fail, and too few regions answer to prove the observer's network.
bool needs_other_references(ProbedRegions regions) {
  constexpr int kEnoughRegions = 3;
  const health::AddressFamily unusable = health::find_unusable_address_family(regions);
  int steady = 0, troubled = 0;
  for (const health::RegionProbeResults& region : regions) {
    const wire::PathState worst = std::ranges::max(health::summarize_paths(region, unusable));
    steady += worst == wire::PathState::kSteady ? 1 : 0;
    troubled += worst > wire::PathState::kSteady ? 1 : 0;
  }
  return troubled > 0 && steady < kEnoughRegions;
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
  if (needs_other_references(regions)) {
    if (ticks_ >= incident_end_tick_) {
      incident_start_tick_ = ticks_;
      origins_.clear_attempts();
    }
    incident_end_tick_ = ticks_ + kIncidentTailTicks;
  }
  const bool is_incident = ticks_ < incident_end_tick_;
  if (!regions.empty()) origins_.discover_if_due();
  if (is_incident && (is_full_second || ticks_ - incident_start_tick_ < kFastCheckTicks)) origins_.check();
  if (is_full_second && parts_.client_traffic) clients_.record(parts_.client_traffic(), is_incident);
  wire::ObserverNetwork network;
  network.location = is_full_second ? infer_location(regions) : network_.location;
  network.connectivity =
      is_incident ? assess_connectivity(regions)
                  : wire::ByFamily<Connectivity>{clients_.connectivity(0), clients_.connectivity(1)};
  if (std::exchange(network_, network) != network) parts_.changed();
}

std::vector<wire::AddressFault> ConnectivityMonitor::find_stranded_edges(
    const health::RegionProbeResults& region, const Regions& regions) const {
  std::vector<wire::AddressFault> faults;
  // The edges must have had time to miss the probes of a region that has died.
  constexpr std::int64_t kMinLosses = 20;
  const auto is_recent = [](const auto* each) { return each->path.losses() < kMinLosses; };
  if (std::ranges::max(network_.connectivity) != Connectivity::kIsolated ||
      ticks_ - incident_start_tick_ < kMinLosses || std::ranges::any_of(origins_.references(), is_recent))
    return faults;
  for (const health::RegionProbeResults& other : regions) {
    const auto is_up = [](const auto& each) { return each.probes->state() == wire::RegionHealthState::kUp; };
    if (&other != &region && std::ranges::any_of(other.addresses, is_up)) return faults;
  }
  // If another region has the origin, that region may refuse all connections instead.
  for (const OriginReachabilityCheck::Origin* origin : origins_.references()) {
    if (regions_in(routed_network_of(origin->address), regions).size() == 1) return faults;
  }
  for (const health::AddressProbeResults& address : region.addresses) {
    if (address.is_isolated && address.is_observed && !address.host.empty())
      faults.push_back(
          {address.host, "", wire::AddressFaultState::kFailing, "the edge can open no connections"});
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

wire::ByFamily<Connectivity> ConnectivityMonitor::assess_connectivity(const Regions& regions) const {
  // The best origin counts, because any one of them may have failed by itself.
  wire::ByFamily<std::optional<Connectivity>> by_origins;
  const bool is_any_lost =
      std::ranges::any_of(origins_.references(), [](const auto* each) { return each->path.losses() >= 2; });
  for (const OriginReachabilityCheck::Origin* origin : origins_.references()) {
    const health::PathHistory& path = origin->path;
    const bool may_be_local = is_any_lost && path.min_latency_ms() <= kMaxLocalConnectMs;
    const bool is_proof = !may_be_local && path.losses() == 0 && path.attempts() >= kMinCleanConnects &&
                          !is_local_origin(*origin, regions);
    const Connectivity found = path.losses() >= 2 ? Connectivity::kIsolated
                               : is_proof         ? Connectivity::kGood
                                                  : Connectivity::kUnknown;
    std::optional<Connectivity>& best = by_origins[origin->address.family() == AF_INET6 ? 1 : 0];
    best = std::max(found, best.value_or(found));
  }
  if (origins_.has_origins() && origins_.references().empty() && seems_isolated(regions, network_.location))
    by_origins[0] = Connectivity::kIsolated;
  wire::ByFamily<Connectivity> result = {};
  for (std::size_t family = 0; family < result.size(); ++family) {
    const Connectivity other = by_origins[1 - family].value_or(Connectivity::kUnknown);
    const Connectivity by_clients = clients_.connectivity(family);
    // Satisfied clients do not outweigh lost origins: outgoing connections can fail alone.
    result[family] = by_origins[family].value_or(std::min(other, Connectivity::kUnknown));
    if (by_clients == Connectivity::kClientsLosePackets)
      result[family] = by_clients;
    else if (result[family] == Connectivity::kUnknown)
      result[family] = clients_.have_clients_vanished() ? Connectivity::kIsolated : by_clients;
  }
  return result;
}

}  // namespace meridian::probe
