#include "tests/health/simulated/world.h"

#include <algorithm>

namespace meridian::health {
namespace {

using wire::RegionHealthState;

constexpr std::int64_t kReportMs = 1000;
constexpr std::int64_t kJudgeMs = 200;
constexpr std::int64_t kListenMs = 5000;

}  // namespace

World::World(std::uint64_t seed, const std::vector<int>& shape)
    : dice_(seed, "world"),
      judge_(std::make_unique<verdicts::HealthHysteresis>(rules_.interval_ms, kListenMs)) {
  for (std::size_t r = 0; r < shape.size(); ++r) {
    const std::string region = "r" + std::to_string(r + 1);
    dead_[region] = false;
    for (int e = 1; e <= shape[r]; ++e) members_.push_back({region + "-e" + std::to_string(e), region});
  }
  const ObserverAssignment observers(members_);
  for (const HealthObserverCandidate& member : members_) {
    Edge& edge = edges_.emplace_back();
    edge.member = member;
    edge.report_ms = now_ms_ + dice_.between(0, kReportMs);
    for (const std::string& region : observers.regions_observed_by(member.name))
      edge.targets.push_back(
          {region, ProbeState(rules_), now_ms_ + dice_.between(0, rules_.interval_ms), 0, 0, {}});
  }
}

void World::kill(const std::string& region) { set_dead(region, true); }
void World::revive(const std::string& region) { set_dead(region, false); }

void World::restart_observers() {
  for (Edge& edge : edges_) {
    for (Watching& target : edge.targets) target.mind = ProbeState(rules_);
  }
}

void World::set_dead(const std::string& region, bool is_dead) {
  dead_[region] = is_dead;
  for (Edge& edge : edges_) {
    if (edge.member.region == region) edge.is_dead = is_dead;
  }
}

ProbeResult World::probe(const Edge& edge, const std::string& region) {
  const std::int64_t usual_ms = 5 + static_cast<std::int64_t>(hash_bytes(edge.member.region + region) % 200);
  switch (dead_[region] ? Way::kRefused : way(edge.member.name, region)) {
    case Way::kGood:
      return {200, usual_ms + dice_.between(0, 50)};
    case Way::kRefused:
      return {0, usual_ms / 2, "refused"};
    case Way::kCut:
      return {0, rules_.timeout_ms, "timeout"};
    case Way::kErrors:
      return {503, usual_ms};
    case Way::kSlow:
      break;
  }
  return {200, usual_ms + 500};
}

void World::observe(Edge& edge) {
  for (Watching& target : edge.targets) {
    if (target.step(now_ms_, [&] { return probe(edge, target.region); }))
      edge.report_ms = std::min(edge.report_ms, now_ms_ + 20);
  }
}

void World::report(std::size_t index) {
  Edge& edge = edges_[index];
  edge.report_ms = now_ms_ + kReportMs;
  if (!reports(edge.member.name)) return;
  wire::ObserverHealthReport sight;
  sight.next_report_within_ms = kReportMs;
  sight.nodes = 1;
  sight.reaches_origin = reaches_origin(edge.member.name);
  for (const Watching& target : edge.targets) {
    if (!target.mind.is_state_known()) continue;
    RegionHealthState state = target.mind.state();
    if (lies(edge.member.name))
      state = state == RegionHealthState::kUp ? RegionHealthState::kDead : RegionHealthState::kUp;
    sight.regions.push_back({target.region, state, target.mind.failure_reason()});
  }
  on_the_way_.push_back({now_ms_ + dice_.between(2, 100), index, std::move(sight)});
}

void World::judge() {
  std::vector<verdicts::ObserverReport> witnesses;
  for (const auto& [index, heard] : heard_) {
    const HealthObserverCandidate& member = edges_[index].member;
    auto witness =
        verdicts::make_observer_report(member.name, member.region, heard.sight, now_ms_ - heard.at_ms);
    if (witness) witnesses.push_back(*std::move(witness));
  }
  verdicts::HealthVoteCounter::Regions dead;
  for (const auto& [region, verdict] : verdicts_) {
    if (verdict.state == RegionHealthState::kDead) dead.insert(region);
  }
  const verdicts::HealthVoteCounter poll(witnesses, std::move(dead));
  for (const auto& [region, is_dead] : dead_) {
    const auto in_force = verdicts_.find(region);
    auto verdict = judge_->verdict_if_changed(
        region, in_force == verdicts_.end() ? nullptr : &in_force->second, now_ms_ - verdicts_ms_[region],
        poll.tally_votes_on_region(region), now_ms_);
    if (!verdict) continue;
    verdicts_[region] = *verdict;
    verdicts_ms_[region] = now_ms_;
    log_.push_back({now_ms_, *std::move(verdict)});
  }
}

void World::change_leader() {
  judge_ = std::make_unique<verdicts::HealthHysteresis>(rules_.interval_ms, kListenMs);
}

void World::pass(std::int64_t ms) {
  for (const std::int64_t end_ms = now_ms_ + ms; now_ms_ < end_ms;) {
    now_ms_ += kStepMs;
    for (std::size_t i = 0; i < edges_.size(); ++i) {
      if (edges_[i].is_dead) continue;
      observe(edges_[i]);
      if (now_ms_ >= edges_[i].report_ms) report(i);
    }
    if (!leader_runs) continue;
    bool has_news = false;
    std::erase_if(on_the_way_, [&](OnTheWay& each) {
      if (each.at_ms > now_ms_) return false;
      Heard& heard = heard_[each.edge];
      has_news = has_news || heard.sight.regions != each.sight.regions;
      heard = {std::move(each.sight), now_ms_};
      return true;
    });
    if (has_news || now_ms_ % kJudgeMs == 0) judge();
  }
}

std::int64_t World::until(const std::string& region, RegionHealthState state, std::int64_t most_ms) {
  const std::int64_t began_ms = now_ms_;
  while (verdict(region).state != state && now_ms_ - began_ms < most_ms) pass(kStepMs);
  return now_ms_ - began_ms;
}

wire::RegionHealthVerdict World::verdict(const std::string& region) const {
  const auto found = verdicts_.find(region);
  return found == verdicts_.end() ? wire::RegionHealthVerdict() : found->second;
}

std::size_t World::changes(const std::string& region) const {
  return static_cast<std::size_t>(std::count_if(
      log_.begin(), log_.end(), [&](const Change& change) { return change.verdict.region == region; }));
}

std::string World::story() const {
  std::string text;
  for (const Change& change : log_)
    text.append(std::to_string(change.at_ms - 1'000'000)).append(" ").append(serialize(change.verdict)) +=
        '\n';
  return text;
}

}  // namespace meridian::health
