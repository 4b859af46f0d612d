#include "control-plane/leader/failback_controller.h"

#include <algorithm>
#include <utility>

#include "control-plane/steering/usable_addresses.h"
#include "lib/health/service_rank.h"

namespace meridian::control {
namespace {

bool do_all_addresses_fail(const std::string& region, const SteeringMapController& maps) {
  if (!maps.is_enabled()) return false;
  return std::ranges::any_of(steering::with_failing_regions_dead(maps.current_steering_inputs()).regions,
                             [&](const steering::Region& each) {
                               return each.name == region && each.health == wire::RegionHealthState::kDead;
                             });
}

std::set<std::string> find_failed_regions(const ClusterState& state, const SteeringMapController& maps) {
  std::set<std::string> failed;
  for (const auto& [region, record] : state.region_health_verdicts().verdicts_by_region()) {
    if (health::is_planned(record.verdict)) continue;
    if (record.verdict.state != wire::RegionHealthState::kUp ||
        (!record.verdict.faults.empty() && do_all_addresses_fail(region, maps)))
      failed.insert(region);
  }
  return failed;
}

}  // namespace

FailbackController::FailbackController(Dependencies deps)
    : deps_(std::move(deps)), timer_(deps_.loop, [this] { update_drains(); }) {
  timer_.arm(kIntervalMs);
  deps_.log.add_observer(*this);
}

FailbackController::~FailbackController() { deps_.log.remove_observer(*this); }

void FailbackController::on_entries_applied(const std::shared_ptr<const ClusterState>&,
                                            std::span<const LogEntry> entries) {
  for (const LogEntry& entry : entries) {
    if (entry.kind == "verdict" && is_manual_) timer_.arm(1);
    if (entry.kind != wire::kRegionDrainKind) continue;
    const Result<wire::Json> json = wire::Json::parse(entry.payload);
    const Result<wire::RegionDrain> drain = json ? wire::parse_region_drain(*json) : Failure(json.error());
    if (drain && !drain->draining && !drain->until_ms) deps_.on_restore(drain->region, entry.time_ms);
  }
}

void FailbackController::update_drains() {
  timer_.arm(kIntervalMs);
  if (!deps_.leadership.can_write_as_leader()) return adopt_at_ms_.clear();
  if (appending_ > 0) return;
  const std::shared_ptr<const ClusterState> state = deps_.log.state();
  const SteeringState::Drains& drains = state->steering_state().drains();
  const std::set<std::string> failed =
      is_manual_ ? find_failed_regions(*state, deps_.maps) : std::set<std::string>();
  std::set<std::string> regions = find_drains_to_adopt();
  regions.insert_range(failed);
  for (const std::string& region : regions) {
    const bool is_withheld = is_manual_ && (failed.contains(region) || !deps_.has_ordered_drain(region));
    // Only a withheld region must outlast an operator's drain that has an end.
    if (drains.contains(region) && !(is_withheld && drains.at(region).drain.until_ms)) continue;
    // The clients have left a region whose failure only the name servers have seen, but this leader's map
    // still has them there.
    append_drain({.region = region,
                  .until_ms = std::nullopt,
                  .at_once = is_withheld && !failed.contains(region),
                  .is_withheld = is_withheld});
  }
  end_undrained_regions();
}

// An adopted drain ends with the last local one. A new leader has not heard of those yet.
void FailbackController::end_undrained_regions() {
  const std::set<std::string> before = std::exchange(followed_, {});
  const std::shared_ptr<const ClusterState> state = deps_.log.state();
  for (const auto& [region, record] : state->steering_state().drains()) {
    if (record.author != kNameServersAuthor) continue;
    if (deps_.has_local_drain(region))
      followed_.insert(region);
    else if (before.contains(region))
      append_drain({.region = region, .draining = false, .until_ms = std::nullopt});
  }
}

void FailbackController::append_drain(const wire::RegionDrain& drain) {
  ++appending_;
  deps_.log.append({.kind = std::string(wire::kRegionDrainKind),
                    .payload = serialize(drain),
                    .author = std::string(drain.is_withheld ? kFailbackAuthor : kNameServersAuthor),
                    .from = "",
                    .epoch = deps_.leadership.epoch()},
                   [this](const Result<AppendReceipt>&) { --appending_; });
}

std::set<std::string> FailbackController::find_drains_to_adopt() {
  const SteeringState::Drains& drains = deps_.log.state()->steering_state().drains();
  const std::map<std::string, std::int64_t> before = std::exchange(adopt_at_ms_, {});
  std::set<std::string> due;
  // In a partition each side blames the other, and the leader's own finding prevails.
  if (std::ranges::any_of(drains, [](const auto& each) { return each.second.drain.is_withheld; })) return due;
  for (const std::string& region : deps_.name_server_drains()) {
    adopt_at_ms_[region] = before.contains(region) ? before.at(region) : deps_.loop.now_ms() + kAdoptionMs;
    if (adopt_at_ms_[region] <= deps_.loop.now_ms()) due.insert(region);
  }
  return due;
}

}  // namespace meridian::control
