#include "tests/health/simulated/failover/name_server.h"

#include <algorithm>
#include <utility>

namespace meridian::failover {

using name_server::ZoneUpdater;
using wire::RegionHealthState;

NameServer::NameServer(sim::Machine& machine, ReadMap read_map, Changed changed)
    : machine_(machine),
      read_map_(std::move(read_map)),
      changed_(std::move(changed)),
      observer_({machine.name(), machine.region()}, Observer::Kind::kNameServer, machine.dice()) {}

void NameServer::start(const Edition& edition, std::span<const std::string> regions) {
  if (running_) return;
  regions_.assign(regions.begin(), regions.end());
  observer_.watch(regions, now_ms());
  const std::vector<wire::RegionHealthVerdict> kept = own_.local_verdicts();
  own_ = verdicts::LocalHealthVerdicts();
  own_.import_verdicts(kept, now_ms());
  own_.import_verdicts(leaders_, now_ms());
  followed_ = nullptr;
  hears_leader_ = false;
  Running& running = running_.emplace();
  running.loop = std::make_unique<sim::SteppedLoop>(machine_, system_network());
  running.zones = std::make_unique<ZoneUpdater>(
      **running.loop,
      [this](std::shared_ptr<const name_server::Zone> zone) {
        zone_ = std::move(zone);
        changed_(*this);
      },
      ZoneUpdater::BuildMode::kLoop);
  running.told = own_.merge_with_leader_verdicts(leaders_, hears_leader_);
  running.zones->set_input_and_rebuild(places());
  running.zones->set_input_and_rebuild(running.told);
  running.zones->set_drains(draining_);
  running.zones->set_leader_steering_map(map_);
  use(edition);
  running.zones->build_first_zone();
}

void NameServer::crash() {
  running_.reset();
  zone_ = nullptr;
}

void NameServer::use(const Edition& edition) {
  edition_ = edition;
  running_->zones->set_input_and_rebuild(document_of(edition).zone);
}

void NameServer::follow(const std::shared_ptr<const control::ClusterState>& state, bool is_current,
                        const Edition& edition) {
  const bool was_heard = std::exchange(hears_leader_, state != nullptr && is_current);
  if (state == nullptr || state == followed_) {
    if (was_heard != hears_leader_) tell_zones();
    return;
  }
  followed_ = state;
  if (edition != edition_) use(edition);
  leaders_.clear();
  for (const auto& [region, kept] : state->region_health_verdicts().verdicts_by_region())
    leaders_.push_back(kept.verdict);
  own_.import_verdicts(leaders_, now_ms());
  tell_zones();
  draining_.clear();
  for (const auto& [region, kept] : state->steering_state().drains()) draining_.try_emplace(region);
  running_->zones->set_drains(draining_);
  const std::shared_ptr<const std::string>& text = state->steering_state().steering_map_assembler().text();
  const std::shared_ptr<const steering::SteeringMap> map = text == nullptr ? nullptr : read_map_(*text);
  if (map == map_) return;
  map_ = map;
  running_->zones->set_leader_steering_map(map_);
}

void NameServer::tell_zones() {
  std::vector<wire::RegionHealthVerdict> verdicts = own_.merge_with_leader_verdicts(leaders_, hears_leader_);
  if (verdicts == running_->told) return;
  running_->told = std::move(verdicts);
  running_->zones->set_input_and_rebuild(running_->told);
}

void NameServer::hear(const health::HealthObserverCandidate& from, const wire::ObserverHealthReport& sight) {
  if (running_) running_->heard.insert_or_assign(from.name, Heard{from, sight, now_ms()});
}

bool NameServer::step(const Troubles& troubles) { return observer_.step(troubles, now_ms()); }

// Of other regions, that were heard lately.
std::size_t NameServer::neighbours() const {
  return static_cast<std::size_t>(
      std::count_if(running_->heard.begin(), running_->heard.end(), [&](const auto& each) {
        return now_ms() - each.second.at_ms <= 3 * kTellMs && each.second.member.region != region();
      }));
}

wire::ObserverHealthReport NameServer::sight(const Troubles& troubles) const {
  wire::ObserverHealthReport sight;
  sight.next_report_within_ms = kTellMs;
  sight.nodes = 1 + neighbours();
  sight.regions = observer_.saw();
  const bool has_failure =
      std::any_of(sight.regions.begin(), sight.regions.end(),
                  [](const wire::HealthObservation& each) { return each.state == RegionHealthState::kDead; });
  // A node that hears nobody asks origins, which are outside of all regions here.
  if (sight.nodes == 1 && has_failure && !troubles.apart.contains(region())) sight.reaches_origin = true;
  return sight;
}

void NameServer::count(const Troubles& troubles) {
  std::vector<verdicts::ObserverReport> witnesses;
  const auto add = [&](const health::HealthObserverCandidate& member, const wire::ObserverHealthReport& sight,
                       std::int64_t age_ms) {
    auto witness = verdicts::make_observer_report(member.name, member.region, sight, age_ms);
    if (!witness) return;
    witness->is_edge = false;
    witnesses.push_back(*std::move(witness));
  };
  add(self(), sight(troubles), 0);
  for (const auto& [name, heard] : running_->heard) add(heard.member, heard.sight, now_ms() - heard.at_ms);
  own_.count_votes(witnesses, regions_, now_ms());
  if (hears_leader_) own_.apply_leader_verdicts(leaders_);
  tell_zones();
}

}  // namespace meridian::failover
