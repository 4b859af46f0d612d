#include "tests/health/faults/degraded_schedule.h"

#include <algorithm>

namespace meridian::faults {
namespace {

constexpr std::int64_t kDegradedMs = Schedule::kWarmMs + kScheduleStepMs;

void add_stopped_programs(const HostSet& hosts, const std::string& name, Schedule& to) {
  to.program_faults.push_back({{kDegradedMs, kNeverMs, hosts, name + " killed"}});
}

void add_origin_allow_list(std::size_t excluded, bool rejects, Schedule& to) {
  NetworkFault& fault = to.network_faults.emplace_back();
  fault.where = to.fleet.hosts_in(excluded);
  fault.towards = to.fleet.hosts_with(Role::kOrigin);
  fault.effect = {.loss = 1, .rejects = rejects};
  fault.text = to.fleet.place_name(excluded) + " towards=origins loss=100%" + (rejects ? " reject" : "");
}

// Returns false if the drawn state would leave the fleet nothing to fail over with.
bool add_degraded_state(sim::Dice& dice, Schedule& to) {
  const Topology& fleet = to.fleet;
  const std::size_t region = dice.below(fleet.regions);
  const bool has_origin = fleet.place_of(fleet.origin) == region;
  const HostSet edges = fleet.hosts_with(Role::kEdge);
  const HostId edge = pick(dice, fleet.edges), name_server = pick(dice, fleet.name_servers);
  switch (dice.below(5)) {
    case 0:
      add_stopped_programs(fleet.hosts_with(Role::kControl), "control nodes", to);
      return true;
    case 1:
      add_stopped_programs(fleet.hosts_in(region), fleet.place_name(region), to);
      return fleet.regions > 2 && !has_origin;
    case 2:
      add_stopped_programs(HostSet().set(edge), fleet.hosts[edge].name, to);
      return (fleet.hosts_in(fleet.place_of(edge)) & edges).count() > 1;
    case 3:
      add_stopped_programs(HostSet().set(name_server), fleet.hosts[name_server].name, to);
      return fleet.name_servers.size() > 1;
    default:
      add_origin_allow_list(region, dice.percent(30), to);
      return !has_origin;
  }
}

}  // namespace

Schedule draw_degraded_schedule(std::uint64_t seed) {
  constexpr std::int64_t kSettleMs = 15'000;
  for (sim::Dice dice(seed, "degraded");;) {
    Schedule schedule = draw_schedule(dice.below(UINT32_MAX));
    if (schedule.heals || schedule.network_faults.size() + schedule.program_faults.size() != 1) continue;
    Fault& fault = schedule.network_faults.empty() ? static_cast<Fault&>(schedule.program_faults.front())
                                                   : schedule.network_faults.front();
    if (fault.start_ms == 0) continue;
    fault.start_ms += kSettleMs;
    fault.end_ms = std::min(fault.end_ms + kSettleMs, kNeverMs);
    schedule.end_ms += kSettleMs;
    if (add_degraded_state(dice, schedule)) return schedule;
  }
}

}  // namespace meridian::faults
