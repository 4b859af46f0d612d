#include "control-plane/problems/region_traffic_problems.h"

#include <algorithm>
#include <cmath>
#include <utility>

#include "lib/anomaly/anomaly.h"
#include "lib/health/sparse_arrivals.h"

namespace meridian::control {
namespace {

constexpr double kOverCapacity = 1.05;

std::string whole_number(double value) { return std::to_string(std::llround(value)); }

wire::PathState clients_at(const RegionSituation::Ports& ports, health::ClientPort port) {
  const auto found = ports.find(port);
  return found == ports.end() ? wire::PathState::kUnknown : found->second;
}

}  // namespace

bool RegionSituation::is_cleared() const {
  bool has_served = false, has_failing = false;
  for (const auto& [port, clients] : client_ports) {
    has_served = has_served || health::are_served(clients);
    has_failing = has_failing || clients >= wire::PathState::kLossy;
  }
  return is_up && is_serving && !is_voted_ill && (doubt.empty() || (has_served && !has_failing));
}

bool RegionTrafficProblems::Episode::update_and_confirm(bool is_present, std::int64_t now_ms) {
  if (now_ms > last_ms + kConfirmMs) first_ms = now_ms;
  if (is_present) last_ms = now_ms;
  return has_lasted(kConfirmMs);
}

void RegionTrafficProblems::History::forget_traffic() {
  rate.reset();
  ports.clear();
  ports_by_address.clear();
}

// Short outages and sporadic losses change the votes only now and then. So it also raises a doubt if many
// observers keep losing probes, and any loss prolongs a doubt.
bool RegionTrafficProblems::update_and_confirm_doubt(const RegionSituation& region, std::int64_t now_ms,
                                                     History& history) {
  // A single outage without a verdict leaves the observers' histories in this time.
  const std::int64_t single_outage_ms =
      region.rules.fall * region.rules.timeout_ms + 10 * region.rules.interval_ms;
  constexpr double kManyObservers = 0.4;
  constexpr std::int64_t kMaxPersistenceMs = 60'000;
  const bool do_many_fail = region.is_up && region.failed_observer_share >= kManyObservers;
  history.losses.update_and_confirm(do_many_fail, now_ms);
  const bool keep_failing = do_many_fail && history.losses.has_lasted(single_outage_ms);
  const bool is_raised = !region.doubt.empty() || keep_failing;
  if (is_raised) {
    history.last_doubt = region.doubt.empty() ? "Many observers keep losing some of their probes."
                                              : "Observer " + region.doubt + ".";
    history.last_doubt_ms = now_ms;
  }
  const bool persists = history.doubt.has_lasted(kConfirmMs) && region.failed_observer_share > 0 &&
                        now_ms - history.last_doubt_ms < kMaxPersistenceMs;
  return history.doubt.update_and_confirm(is_raised || persists, now_ms);
}

bool RegionTrafficProblems::has_traffic_vanished(const RegionSituation& region, std::int64_t elapsed_ms,
                                                 History& history) const {
  constexpr double kUsualShareMs = 300'000;
  // An operator may restart edges to repair the fault, which must not make the lack of traffic usual.
  const bool is_reported =
      history.rate.deviation() != nullptr ||
      std::ranges::any_of(history.ports, [](const auto& each) { return each.second.is_reported; });
  if (!region.is_up || region.map_share <= history.usual_share / 2) {
    history.forget_traffic();
    history.usual_share = 0;
    return false;
  }
  const auto step_ms = static_cast<double>(elapsed_ms);
  history.usual_share = std::max(region.map_share, history.usual_share * (1 - step_ms / kUsualShareMs));
  // The fault of one address explains a loss of the region's traffic, but not that of the other addresses.
  if (!region.is_serving && !is_reported) {
    history.rate.reset();
    history.ports.clear();
    return false;
  }
  history.rate.observe(region.rate * step_ms / 1000, {last_ms_, step_ms / 1000});
  return history.rate.deviation() != nullptr;
}

// Pauses by chance would raise alarms every day, unless a port is busy nearly all the time.
bool RegionTrafficProblems::PortHistory::record_and_check_busy(bool is_steady, std::int64_t now_s) {
  constexpr std::ptrdiff_t kHistorySeconds = 600, kFaultSeconds = 25, kMinSteadySeconds = 3;
  const std::int64_t seconds = std::clamp<std::int64_t>(now_s - std::exchange(recorded_s, now_s), 0, 2);
  if (is_steady || !was_steady.empty())
    was_steady.insert(was_steady.begin(), static_cast<std::size_t>(seconds), is_steady);
  if (std::ssize(was_steady) > kHistorySeconds) was_steady.resize(kHistorySeconds);
  const auto before_fault = was_steady.begin() + std::min(kFaultSeconds, std::ssize(was_steady));
  return std::ranges::count(was_steady, true) >= kMinSteadySeconds &&
         50 * std::count(before_fault, was_steady.end(), false) <= std::ssize(was_steady);
}

// Lists the busy ports whose clients have stopped connecting, although they still connect elsewhere.
std::string RegionTrafficProblems::describe_abandoned_ports(const RegionSituation::Ports& now,
                                                            const std::vector<RegionSituation>& all,
                                                            PortHistories& histories) const {
  using enum wire::PathState;
  for (const auto& [port, state] : now) histories.try_emplace(port);
  std::string ports;
  for (auto& [port, known] : histories) {
    const auto is_served = [key = port](const RegionSituation& each) {
      return health::are_served(clients_at(each.client_ports, key));
    };
    const wire::PathState state = clients_at(now, port);
    const bool was_busy = known.record_and_check_busy(state == kSteady, last_ms_ / 1000);
    known.has_stopped = (known.has_stopped || (state == kFailing && was_busy)) && !health::are_served(state);
    // Once the port is reported, a pause in the other regions does not end the problem.
    known.is_reported = known.absence.update_and_confirm(
        known.has_stopped && (known.is_reported || std::ranges::any_of(all, is_served)), last_ms_);
    if (known.is_reported)
      ports += (ports.empty() ? "port " : ", port ") + std::to_string(port.port) +
               (port.family == 0 ? " by IPv4" : " by IPv6");
  }
  return ports;
}

// Does the same for each address, because the region's other addresses hide the loss of one.
std::string RegionTrafficProblems::describe_abandoned_addresses(const RegionSituation& region,
                                                                const std::vector<RegionSituation>& all,
                                                                History& history) const {
  auto before = std::exchange(history.ports_by_address, {});
  std::string addresses;
  for (const auto& [address, now] : region.client_ports_by_address) {
    if (region.faulty_addresses.contains(address)) continue;
    const std::string ports =
        describe_abandoned_ports(now, all, history.ports_by_address[address] = std::move(before[address]));
    if (!ports.empty())
      addresses.append(addresses.empty() ? "" : "; ").append(address).append(" on ").append(ports);
  }
  return addresses;
}

void RegionTrafficProblems::accept_traffic(const std::string& region) { histories_[region].forget_traffic(); }

std::vector<FleetProblem> RegionTrafficProblems::detect(const std::vector<RegionSituation>& regions,
                                                        std::int64_t now_ms) {
  using enum wire::ProblemKind;
  const std::int64_t elapsed_ms =
      std::clamp<std::int64_t>(now_ms - std::exchange(last_ms_, now_ms), 1, kConfirmMs);
  std::map<std::string, History> before = std::exchange(histories_, {});
  std::vector<FleetProblem> found;
  for (const RegionSituation& region : regions) {
    History& history = histories_[region.name] = std::move(before[region.name]);
    const auto add = [&](wire::ProblemKind kind, std::string cause, std::string detail) {
      FleetProblem& problem = found.emplace_back(make_fleet_problem(kind, region.name, std::move(cause)));
      problem.regions = {region.name};
      problem.detail = std::move(detail);
    };
    if (region.lacks_edges && !region.is_up) {
      add(kRegionDead, "No edge has joined the region, and nothing serves at its addresses.",
          "It gets no clients.");
      found.back().severity = wire::ProblemSeverity::kWarning;
    }
    if (update_and_confirm_doubt(region, now_ms, history) && region.is_up) {
      add(kRegionInDoubt,
          "The fault may be at the region, at its observers or between them, so no client moves.",
          history.last_doubt);
    }
    if (history.illness.update_and_confirm(region.is_up && region.is_voted_ill, now_ms) && region.is_up) {
      add(kRegionIll, "The observers find the region slow, or get errors from it.",
          "It keeps its clients, because no other region is alive.");
    }
    const bool has_vanished = has_traffic_vanished(region, elapsed_ms, history);
    const std::string ports = describe_abandoned_ports(region.client_ports, regions, history.ports);
    const std::string addresses = describe_abandoned_addresses(region, regions, history);
    if (has_vanished) {
      add(kTrafficVanished, "DNS still sends clients to the region, but its traffic has vanished.",
          anomaly::summarize_rate("It", region.rate, history.rate.deviation()->usual) + ".");
      // Without traffic elsewhere, the clients may simply have stopped.
      const auto is_busy = [&](const RegionSituation& each) {
        return &each != &region && each.rate > region.rate;
      };
      if (std::ranges::none_of(regions, is_busy)) found.back().severity = wire::ProblemSeverity::kNotice;
    } else if (!ports.empty() || !addresses.empty()) {
      add(kTrafficVanished, "DNS still sends clients to the region, but some of its traffic has vanished.",
          ports.empty() ? "The usual connections are missing at " + addresses + "."
                        : "Unlike in other regions, the usual connections are missing on " + ports + ".");
    }
    if (region.capacity > 0 && region.planned_rate > kOverCapacity * region.capacity) {
      add(kRegionOverCapacity, "The steering map sends the region more requests than its `capacity`.",
          "The planned load is " + whole_number(100 * region.planned_rate / region.capacity) + " %.");
    }
  }
  return found;
}

}  // namespace meridian::control
