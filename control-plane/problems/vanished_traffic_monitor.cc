#include "control-plane/problems/vanished_traffic_monitor.h"

#include <algorithm>
#include <utility>

#include "lib/anomaly/anomaly.h"
#include "lib/health/sparse_arrivals.h"

namespace meridian::control {
namespace {

wire::PathState clients_at(const RegionSituation::Ports& ports, health::ClientPort port) {
  const auto found = ports.find(port);
  return found == ports.end() ? wire::PathState::kUnknown : found->second;
}

}  // namespace

void VanishedTrafficMonitor::forget_traffic() {
  rate_.reset();
  pause_.reset();
  ports_.clear();
  ports_by_address_.clear();
}

// The usual rate outlasts an outage, because a region may recover for its observers and not for its clients.
// It applies again when the map has stopped changing, and the old answers have expired.
bool VanishedTrafficMonitor::update_and_check_pause(const RegionSituation& region, bool is_explained,
                                                    std::int64_t now_ms) {
  constexpr std::int64_t kMinSettleMs = 60'000, kMaxPauseMs = 2 * 3'600'000;
  if (!pause_ && !is_explained) return false;
  if (!pause_) pause_ = Pause{.began_ms = now_ms, .share_before = usual_share_};
  if (std::exchange(pause_->share, region.map_share) < region.map_share || is_explained)
    pause_->end_ms = now_ms + std::max(3 * region.ttl_ms, kMinSettleMs);
  const bool is_over = now_ms >= pause_->end_ms;
  const bool is_rate_known = rate_.history_s() >= kMinHistorySeconds && rate_.deviation() == nullptr &&
                             now_ms - pause_->began_ms < kMaxPauseMs &&
                             !(is_over && region.map_share <= pause_->share_before / 2);
  if (!is_rate_known) rate_.reset();
  if (!is_rate_known || is_over) pause_.reset();
  return pause_.has_value();
}

bool VanishedTrafficMonitor::has_all_traffic_vanished(const RegionSituation& region,
                                                      const anomaly::Step& step) {
  constexpr double kUsualShareSeconds = 300;
  // An operator may restart edges to repair the fault, which must not make the lack of traffic usual.
  const bool is_reported = rate_.deviation() != nullptr || std::ranges::any_of(ports_, [](const auto& each) {
                             return each.second.is_reported;
                           });
  usual_share_ = std::max(region.map_share, usual_share_ * (1 - step.seconds / kUsualShareSeconds));
  const bool has_lost_share = !region.is_up || region.map_share <= usual_share_ / 2;
  is_returning_ = has_lost_share && (is_returning_ || !region.is_up || region.map_share == 0);
  // The fault of one address explains a loss of the region's traffic, but not that of the other addresses.
  const bool is_explained = has_lost_share || (!region.is_serving && !is_reported);
  const bool is_paused = update_and_check_pause(region, is_explained, step.end_ms);
  if (is_explained) ports_.clear();
  if (has_lost_share) ports_by_address_.clear();
  // Early in a return, the traffic may be that of old answers, which expire.
  if (has_lost_share && !is_returning_) {
    usual_share_ = 0;
    forget_traffic();
  }
  if (is_explained || is_paused) return false;
  rate_.observe(region.rate * step.seconds, step);
  return rate_.deviation() != nullptr;
}

// Pauses by chance would raise alarms every day, unless a port is busy nearly all the time.
bool VanishedTrafficMonitor::PortHistory::record_and_check_busy(bool is_steady, std::int64_t now_s) {
  constexpr std::ptrdiff_t kHistorySeconds = 600, kFaultSeconds = 25, kMinSteadySeconds = 3;
  const std::int64_t seconds = std::clamp<std::int64_t>(now_s - std::exchange(recorded_s, now_s), 0, 2);
  if (is_steady || !was_steady.empty())
    was_steady.insert(was_steady.begin(), static_cast<std::size_t>(seconds), is_steady);
  if (std::ssize(was_steady) > kHistorySeconds) was_steady.resize(kHistorySeconds);
  const auto before_fault = was_steady.begin() + std::min(kFaultSeconds, std::ssize(was_steady));
  return std::ranges::count(was_steady, true) >= kMinSteadySeconds &&
         50 * std::count(before_fault, was_steady.end(), false) <= std::ssize(was_steady);
}

// Lists the ports whose clients have stopped connecting, while they still connect elsewhere or probes fail
// too. Quiet ports pause by chance, so they count only with failing probes, and if all of a family stop.
std::string VanishedTrafficMonitor::describe_abandoned_ports(const RegionSituation::Ports& now,
                                                             bool do_probes_fail,
                                                             const std::vector<RegionSituation>& all,
                                                             std::int64_t now_ms, PortHistories& histories) {
  using enum wire::PathState;
  for (const auto& [port, state] : now) histories[port].was_served |= health::are_served(state);
  wire::ByFamily<bool> may_have_clients = {};
  for (const auto& [port, known] : histories)
    may_have_clients[port.family] |= known.was_served && clients_at(now, port) != kFailing;
  std::string ports;
  for (auto& [port, known] : histories) {
    const auto is_served = [key = port](const RegionSituation& each) {
      return health::are_served(clients_at(each.client_ports, key));
    };
    const wire::PathState state = clients_at(now, port);
    const bool was_busy = known.record_and_check_busy(state == kSteady, now_ms / 1000);
    const bool is_missed = was_busy || (do_probes_fail && known.was_served && !may_have_clients[port.family]);
    known.has_stopped = (known.has_stopped || (state == kFailing && is_missed)) && !health::are_served(state);
    // Once the port is reported, a pause in the other regions does not end the problem.
    known.is_reported = known.absence.update_and_confirm(
        known.has_stopped && (known.is_reported || do_probes_fail || std::ranges::any_of(all, is_served)),
        now_ms);
    if (known.is_reported)
      ports += (ports.empty() ? "port " : ", port ") + std::to_string(port.port) +
               (port.family == 0 ? " by IPv4" : " by IPv6");
  }
  return ports;
}

// Does the same for each address, because the region's other addresses hide the loss of one.
std::string VanishedTrafficMonitor::describe_abandoned_addresses(const RegionSituation& region,
                                                                 const std::vector<RegionSituation>& all,
                                                                 std::int64_t now_ms) {
  auto before = std::exchange(ports_by_address_, {});
  std::string addresses;
  for (const auto& [address, now] : region.client_ports_by_address) {
    if (region.faulty_addresses.contains(address)) continue;
    const std::string ports = describe_abandoned_ports(
        now, region.do_probes_fail, all, now_ms, ports_by_address_[address] = std::move(before[address]));
    if (!ports.empty())
      addresses.append(addresses.empty() ? "" : "; ").append(address).append(" on ").append(ports);
  }
  return addresses;
}

// A few busy clients may all choose the same address. The region then lacks less than half of an address's
// share of its requests, or they go to an edge that does not report.
bool VanishedTrafficMonitor::may_other_addresses_have_taken_over(const RegionSituation& region) const {
  const auto addresses = static_cast<double>(region.client_ports_by_address.size());
  return region.faulty_addresses.empty() &&
         (!region.is_serving || region.rate >= rate_with_all_addresses_ * (1 - 0.5 / addresses));
}

// Clients that change their address with each answer make every edge report that they keep pausing. A port
// that is closed differs from the others, or fails probes too.
bool VanishedTrafficMonitor::may_clients_alternate(const RegionSituation& region) const {
  const auto differs = [&](const auto& each) {
    return !each.second.is_reported && health::are_served(clients_at(region.client_ports, each.first));
  };
  return region.client_ports_by_address.size() > 1 && region.rate > 0 && !region.do_probes_fail &&
         std::ranges::none_of(ports_, differs);
}

std::optional<FleetProblem> VanishedTrafficMonitor::detect(const RegionSituation& region,
                                                           const std::vector<RegionSituation>& all,
                                                           const anomaly::Step& step) {
  const bool has_vanished = has_all_traffic_vanished(region, step);
  const bool are_clients_missing = missing_clients_.update_and_confirm(region, all, step);
  const std::string ports =
      describe_abandoned_ports(region.client_ports, region.do_probes_fail, all, step.end_ms, ports_);
  const std::string addresses = describe_abandoned_addresses(region, all, step.end_ms);
  if (ports.empty() && addresses.empty()) rate_with_all_addresses_ = rate_.usual_rate(step.end_ms);
  const auto problem = [&](const char* cause, std::string detail, bool may_be_harmless) {
    FleetProblem made = make_fleet_problem(wire::ProblemKind::kTrafficVanished, region.name, cause);
    made.regions = {region.name};
    made.detail = std::move(detail);
    if (may_be_harmless) made.severity = wire::ProblemSeverity::kNotice;
    return made;
  };
  if (has_vanished) {
    // Without DNS queries or traffic elsewhere, the clients may simply have stopped.
    const auto is_busier = [&](const RegionSituation& each) { return each.rate > region.rate; };
    return problem("DNS still sends clients to the region, but its traffic has vanished.",
                   anomaly::summarize_rate("It", region.rate, rate_.deviation()->usual) + ".",
                   !are_clients_missing && std::ranges::none_of(all, is_busier));
  }
  if (are_clients_missing)
    return problem("DNS sends clients to the region, but none arrives.",
                   "Resolvers keep getting its addresses, and its edges get no request.", false);
  constexpr const char* kPartial =
      "DNS still sends clients to the region, but some of its traffic has vanished.";
  if (ports.empty() && addresses.empty()) return std::nullopt;
  const bool has_moved =
      (ports.empty() || may_clients_alternate(region)) && may_other_addresses_have_taken_over(region);
  return problem(
      has_moved ? "Clients have left an address of the region, and may use its others." : kPartial,
      "The usual connections are missing " + (ports.empty() ? "at " + addresses : "on " + ports) + ".",
      has_moved);
}

}  // namespace meridian::control
