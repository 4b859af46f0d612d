#include "tests/health/simulated/node_world.h"

#include <algorithm>
#include <utility>

namespace meridian::health {
namespace {

using wire::RegionHealthState;

constexpr std::int64_t kTellMs = 500;
constexpr std::int64_t kCountMs = 200;

}  // namespace

NodeWorld::NodeWorld(std::uint64_t seed, int regions, const std::vector<int>& places) : dice_(seed, "nodes") {
  for (int i = 1; i <= regions; ++i) regions_.push_back("r" + std::to_string(i));
  for (const int place : places) {
    members_.push_back({"n" + std::to_string(members_.size() + 1), "r" + std::to_string(place)});
    begin(nodes_.emplace_back(Node{members_.back(), {}, {}, {}}));
  }
}

void NodeWorld::begin(Node& node) {
  node.targets.clear();
  node.heard.clear();
  for (const std::string& region : regions_)
    node.targets.push_back({region, ProbeState(rules_), now_ms_ + dice_.between(0, rules_.interval_ms)});
}

void NodeWorld::kill(const std::string& region, bool with_nodes) {
  dead_.insert(region);
  for (Node& node : nodes_) node.is_dead = node.is_dead || (with_nodes && node.member.region == region);
}

void NodeWorld::revive(const std::string& region) {
  dead_.erase(region);
  for (std::size_t i = 0; i < nodes_.size(); ++i) {
    if (nodes_[i].member.region == region && std::exchange(nodes_[i].is_dead, false)) restart(i);
  }
}

void NodeWorld::restart(std::size_t node) {
  const std::vector<wire::RegionHealthVerdict> kept = nodes_[node].verdicts.local_verdicts();
  nodes_[node].verdicts = verdicts::LocalHealthVerdicts();
  nodes_[node].verdicts.import_verdicts(kept, now_ms_);
  begin(nodes_[node]);
}

wire::ObserverHealthReport NodeWorld::sight_of(const Node& node) const {
  wire::ObserverHealthReport sight;
  sight.next_report_within_ms = kTellMs;
  sight.nodes = 1;
  for (const auto& [from, heard] : node.heard) {
    if (now_ms_ - heard.at_ms <= 3 * kTellMs && members_[from].region != node.member.region) ++sight.nodes;
  }
  if (reaches_origin(node.member)) sight.reaches_origin = true;
  for (const Watching& each : node.targets) {
    if (each.mind.has_ever_succeeded())
      sight.regions.push_back({each.region, each.mind.state(), each.mind.failure_reason()});
  }
  return sight;
}

void NodeWorld::tell(std::size_t index) {
  nodes_[index].tell_ms = now_ms_ + kTellMs;
  wire::ObserverHealthReport sight = sight_of(nodes_[index]);
  if (lies(members_[index])) {
    for (wire::HealthObservation& each : sight.regions)
      each.state = each.state == RegionHealthState::kUp ? RegionHealthState::kDead : RegionHealthState::kUp;
  }
  for (std::size_t to = 0; to < nodes_.size(); ++to) {
    if (to != index && hears(members_[index], members_[to]))
      on_the_way_.push_back({now_ms_ + dice_.between(2, 100), index, to, sight});
  }
}

void NodeWorld::deliver() {
  std::set<std::size_t> have_news;
  std::erase_if(on_the_way_, [&](OnTheWay& each) {
    if (each.at_ms > now_ms_) return false;
    nodes_[each.to].heard[each.from] = {std::move(each.sight), now_ms_};
    have_news.insert(each.to);
    return true;
  });
  for (const std::size_t node : have_news) {
    if (!nodes_[node].is_dead) count(nodes_[node]);
  }
}

void NodeWorld::count(Node& node) {
  std::vector<verdicts::ObserverReport> witnesses;
  const auto add = [&](const HealthObserverCandidate& member, const wire::ObserverHealthReport& sight,
                       std::int64_t age_ms) {
    auto witness = verdicts::make_observer_report(member.name, member.region, sight, age_ms);
    if (!witness) return;
    witness->is_edge = false;
    witnesses.push_back(*std::move(witness));
  };
  add(node.member, sight_of(node), 0);
  for (const auto& [from, heard] : node.heard) add(members_[from], heard.sight, now_ms_ - heard.at_ms);
  node.verdicts.count_votes(witnesses, regions_, now_ms_);
}

void NodeWorld::pass(std::int64_t ms) {
  for (const std::int64_t end_ms = now_ms_ + ms; now_ms_ < end_ms;) {
    now_ms_ += kStepMs;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      Node& node = nodes_[i];
      if (node.is_dead) continue;
      for (Watching& each : node.targets) {
        const auto probe = [&]() -> ProbeResult {
          if (dead_.contains(each.region)) return {0, dice_.between(1, 100), "refused"};
          if (!reaches(node.member, each.region)) return {0, rules_.timeout_ms, "timeout"};
          return {200, dice_.between(5, 200)};
        };
        if (each.step(now_ms_, probe)) node.tell_ms = now_ms_;
      }
      if (now_ms_ >= node.tell_ms) tell(i);
      if (now_ms_ % kCountMs == 0) count(node);
    }
    deliver();
  }
}

std::set<std::string> NodeWorld::dead_to(std::size_t node) const {
  std::set<std::string> dead;
  for (const wire::RegionHealthVerdict& verdict : nodes_[node].verdicts.merge_with_leader_verdicts({}, false))
    dead.insert(verdict.region);
  return dead;
}

std::int64_t NodeWorld::until(const std::set<std::string>& dead, std::int64_t most_ms) {
  const std::int64_t began_ms = now_ms_;
  const auto is_so = [&] {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      if (!nodes_[i].is_dead && dead_to(i) != dead) return false;
    }
    return true;
  };
  while (!is_so() && now_ms_ - began_ms < most_ms) pass(kStepMs);
  return now_ms_ - began_ms;
}

}  // namespace meridian::health
