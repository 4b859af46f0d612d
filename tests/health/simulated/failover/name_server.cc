#include "tests/health/simulated/failover/name_server.h"

#include <algorithm>
#include <utility>

namespace meridian::failover {

using name_server::ZoneKeeper;
using wire::RegionState;

NameServer::NameServer(sim::Machine& machine, ReadMap read_map, Changed changed)
    : machine_(machine),
      read_map_(std::move(read_map)),
      changed_(std::move(changed)),
      observer_({machine.name(), machine.region()}, Observer::Kind::kNameServer, machine.dice()) {}

void NameServer::start(const Edition& edition, std::span<const std::string> regions) {
  if (running_) return;
  regions_.assign(regions.begin(), regions.end());
  observer_.watch(regions, now_ms());
  const std::vector<wire::Verdict> kept = own_.all();
  own_ = control::OwnVerdicts();
  own_.adopt(kept, now_ms());
  own_.adopt(leaders_, now_ms());
  followed_ = nullptr;
  hears_leader_ = false;
  Running& running = running_.emplace();
  running.loop = std::make_unique<sim::SteppedLoop>(machine_, system_network());
  running.zones = std::make_unique<ZoneKeeper>(
      **running.loop,
      [this](std::shared_ptr<const name_server::Zone> zone) {
        zone_ = std::move(zone);
        changed_(*this);
      },
      ZoneKeeper::Place::kLoop);
  running.told = own_.with(leaders_, hears_leader_);
  running.zones->use(places());
  running.zones->use(running.told);
  running.zones->drain(draining_);
  running.zones->follow(map_);
  use(edition);
  running.zones->begin();
}

void NameServer::crash() {
  running_.reset();
  zone_ = nullptr;
}

void NameServer::use(const Edition& edition) {
  edition_ = edition;
  running_->zones->use(document_of(edition).zone);
}

void NameServer::follow(const std::shared_ptr<const control::State>& state, bool is_current,
                        const Edition& edition) {
  const bool was_heard = std::exchange(hears_leader_, state != nullptr && is_current);
  if (state == nullptr || state == followed_) {
    if (was_heard != hears_leader_) tell_zones();
    return;
  }
  followed_ = state;
  if (edition != edition_) use(edition);
  leaders_.clear();
  for (const auto& [region, kept] : state->verdicts().regions()) leaders_.push_back(kept.verdict);
  own_.adopt(leaders_, now_ms());
  tell_zones();
  draining_.clear();
  for (const auto& [region, kept] : state->steering().drains()) draining_.push_back(region);
  running_->zones->drain(draining_);
  const std::shared_ptr<const std::string>& text = state->steering().map().text();
  const std::shared_ptr<const steering::Map> map = text == nullptr ? nullptr : read_map_(*text);
  if (map == map_) return;
  map_ = map;
  running_->zones->follow(map_);
}

void NameServer::tell_zones() {
  std::vector<wire::Verdict> verdicts = own_.with(leaders_, hears_leader_);
  if (verdicts == running_->told) return;
  running_->told = std::move(verdicts);
  running_->zones->use(running_->told);
}

void NameServer::hear(const health::Member& from, const wire::Sight& sight) {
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

wire::Sight NameServer::sight(const Troubles& troubles) const {
  wire::Sight sight;
  sight.again_ms = kTellMs;
  sight.nodes = 1 + neighbours();
  sight.regions = observer_.saw();
  const bool has_failure =
      std::any_of(sight.regions.begin(), sight.regions.end(),
                  [](const wire::Observation& each) { return each.state == RegionState::kDead; });
  // A node that hears nobody asks origins, which are outside of all regions here.
  if (sight.nodes == 1 && has_failure && !troubles.apart.contains(region())) sight.reaches_origin = true;
  return sight;
}

void NameServer::count(const Troubles& troubles) {
  std::vector<control::Witness> witnesses;
  const auto add = [&](const health::Member& member, const wire::Sight& sight, std::int64_t age_ms) {
    auto witness = control::witness_of(member.name, member.region, sight, age_ms);
    if (!witness) return;
    witness->is_edge = false;
    witnesses.push_back(*std::move(witness));
  };
  add(self(), sight(troubles), 0);
  for (const auto& [name, heard] : running_->heard) add(heard.member, heard.sight, now_ms() - heard.at_ms);
  own_.count(witnesses, regions_, now_ms());
  if (hears_leader_) own_.heed(leaders_);
  tell_zones();
}

}  // namespace meridian::failover
