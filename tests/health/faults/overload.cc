#include "tests/health/faults/overload.h"

#include <algorithm>
#include <format>
#include <functional>

namespace meridian::faults {
namespace {

constexpr std::int64_t kOverloadMs = Schedule::kWarmMs + 1000, kDurationMs = 300'000;

double draw_between(sim::Dice& dice, double least, double most) {
  return least + (most - least) * static_cast<double>(dice.below(101)) / 100;
}

// A full uplink delays all packets that a region sends. Busy edges need no model, because they shed load and
// still answer probes in time.
NetworkFault make_queue(const Topology& fleet, std::size_t region) {
  NetworkFault queue;
  queue.start_ms = kOverloadMs;
  queue.where = fleet.hosts_in(region);
  queue.towards = ~queue.where;
  queue.hits_received = false;
  return queue;
}

}  // namespace

Schedule draw_overload_schedule(std::uint64_t seed) {
  sim::Dice dice(seed, "overload");
  Schedule schedule;
  const Topology& fleet = schedule.fleet = draw_topology(dice);
  schedule.is_busy = true;
  schedule.end_ms = kOverloadMs + kDurationMs;
  const std::size_t chosen = dice.below(fleet.regions);
  const std::uint64_t cause = dice.below(3);
  const double surge = draw_between(dice, 1.5, 3.5);
  for (std::size_t region = 0; region < fleet.regions; ++region) {
    const RegionLoad& load = schedule.loads.emplace_back(
        draw_between(dice, 1.1, 1.6), cause == 0 || (cause == 1 && region == chosen) ? surge : 1);
    schedule.network_faults.emplace_back(make_queue(fleet, region)).text =
        std::format("{} capacity={:.2f} demand={:.2f}", fleet.place_name(region), load.capacity, load.demand);
  }
  if (cause == 2) {
    schedule.program_faults.push_back(
        {{kOverloadMs, kNeverMs, fleet.hosts_in(chosen) & fleet.hosts_with(Role::kEdge),
          fleet.place_name(chosen) + " at=edges killed"}});
  }
  return schedule;
}

LoadModel::LoadModel(Schedule& schedule, std::int64_t ttl_ms, Outcome& outcome)
    : schedule_(schedule),
      steps_per_ttl_(static_cast<std::size_t>(ttl_ms / kScheduleStepMs)),
      outcome_(outcome),
      loads_(schedule.fleet.regions, 1) {}

double LoadModel::count_served(const ByRegion& loads, std::int64_t now_ms) const {
  const Topology& fleet = schedule_.fleet;
  double served = 0;
  for (std::size_t region = 0; region < fleet.regions; ++region) {
    const bool is_alive = std::ranges::any_of(fleet.edges, [&](HostId edge) {
      return fleet.place_of(edge) == region && responds(schedule_.state_of(edge, now_ms));
    });
    if (is_alive) served += std::min(loads[region], schedule_.loads[region].capacity);
  }
  return served;
}

void LoadModel::update(std::span<const Answer> answers, std::int64_t now_ms) {
  // Probes are slow from about 1.25 times the capacity, and time out from about twice the capacity.
  constexpr double kDelayPerCapacityMs = 600, kMaxDelayMs = 3000;
  if (answers.empty()) return;
  const Topology& fleet = schedule_.fleet;
  std::vector<ByRegion>& shares = shares_.emplace_back(fleet.regions, ByRegion(fleet.regions));
  for (const Answer& answer : answers) {
    const auto first = std::ranges::find_if(fleet.edges, [&](HostId edge) { return answer.edges[edge]; });
    if (first != fleet.edges.end())
      shares[answer.home][fleet.place_of(*first)] +=
          static_cast<double>(fleet.regions) / static_cast<double>(answers.size());
  }
  if (shares_.size() > steps_per_ttl_) shares_.pop_front();
  loads_.assign(fleet.regions, 0);
  const bool is_unlimited = now_ms < kOverloadMs || schedule_.loads.empty();
  ByRegion demands;
  for (std::size_t home = 0; home < fleet.regions; ++home) {
    demands.push_back(is_unlimited ? 1 : schedule_.loads[home].demand);
    for (const std::vector<ByRegion>& step : shares_) {
      for (std::size_t region = 0; region < fleet.regions; ++region)
        loads_[region] += demands[home] * step[home][region] / static_cast<double>(shares_.size());
    }
  }
  if (is_unlimited) return;
  for (std::size_t region = 0; region < fleet.regions; ++region) {
    const double excess = loads_[region] / schedule_.loads[region].capacity - 1;
    schedule_.network_faults[region].effect.delay_ms =
        static_cast<std::int64_t>(std::clamp(excess * kDelayPerCapacityMs, 0.0, kMaxDelayMs));
  }
  const double demand = std::ranges::fold_left(demands, 0.0, std::plus());
  served_ += count_served(loads_, now_ms);
  served_unmoved_ += count_served(demands, now_ms);
  servable_ += std::min(demand, count_served(ByRegion(fleet.regions, demand), now_ms));
}

double LoadModel::load_of(HostId edge) const {
  const Topology& fleet = schedule_.fleet;
  const HostSet edges = fleet.hosts_in(fleet.place_of(edge)) & fleet.hosts_with(Role::kEdge);
  return loads_[fleet.place_of(edge)] / static_cast<double>(edges.count());
}

void LoadModel::finish() {
  outcome_.cost = {.requests = servable_, .failed = servable_ - served_};
  if (served_ < 0.9 * served_unmoved_)
    outcome_.violations["spread-the-overload"] = std::format(
        "{:.0f} % of the requests that the fleet would serve without moves", 100 * served_ / served_unmoved_);
}

}  // namespace meridian::faults
