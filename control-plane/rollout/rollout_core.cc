#include "control-plane/rollout/rollout_core.h"

#include <algorithm>

namespace meridian::control {
namespace {

using DecisionKind = RolloutDecision::Kind;

std::string percent(std::uint64_t ppm) {
  const std::string digits = std::to_string(ppm % 10'000 / 100);
  return std::to_string(ppm / 10'000) + "." + std::string(2 - digits.size(), '0') + digits + " %";
}

std::string names_of(const StageProgress& progress) {
  std::string text;
  for (const std::string& name : progress.waiting_for) text.append(text.empty() ? "" : ", ").append(name);
  return text;
}

}  // namespace

bool is_let_in(const wire::RolloutPlan& plan, std::uint64_t stage, const ObservedEdge& edge) {
  for (std::size_t i = 0; i <= stage && i < plan.stages.size(); ++i) {
    if (plan.stages[i].selects(edge.region, edge.labels)) return true;
  }
  return false;
}

void RolloutCore::observe(std::int64_t now_ms, std::span<const ObservedEdge> edges) {
  if (!listens_since_ms_) listens_since_ms_ = now_ms;
  rates_.observe(now_ms, edges);
}

std::optional<std::uint64_t> RolloutCore::baseline_ppm(std::span<const ObservedEdge> edges,
                                                       std::uint64_t least_requests) const {
  ErrorCounts counts;
  for (const ObservedEdge& edge : edges) counts += rates_.lately(edge.name);
  if (counts.requests < std::max<std::uint64_t>(least_requests, 1)) return std::nullopt;
  return counts.ppm();
}

StageProgress RolloutCore::progress(std::int64_t now_ms, const wire::Rollout& rollout,
                                    std::span<const ObservedEdge> edges) const {
  StageProgress progress;
  ErrorCounts others;
  const std::uint64_t version = rollout.document.version;
  for (const ObservedEdge& edge : edges) {
    if (!is_let_in(rollout.plan, rollout.stage, edge)) {
      others += rates_.lately(edge.name);
      continue;
    }
    ++progress.edges;
    const bool has_it = edge.report && edge.report->config_version == version;
    if (has_it) {
      progress.errors += rates_.of_version(edge.name);
      const std::uint64_t crashes = rates_.crashes_of_version(edge.name);
      progress.crashes += crashes;
      if (crashes > progress.most_crashes)
        progress.most_crashes = crashes, progress.most_crashes_by = edge.name;
    }
    if (edge.report && edge.report->refused && edge.report->refused->version == version && !has_it) {
      progress.refused_by = edge.name;
      progress.refusal = edge.report->refused->why;
    }
    const bool is_away = is_silent(now_ms, edge);
    progress.silent += is_away ? 1 : 0;
    progress.running += has_it && !is_away ? 1 : 0;
    if (is_awaited(now_ms, edge, version) && progress.waiting_for.size() < StageProgress::kMostNamed)
      progress.waiting_for.push_back(edge.name);
  }
  progress.compared_ppm = rollout.baseline_ppm;
  if (others.requests >= std::max<std::uint64_t>(rollout.plan.least_requests, 1))
    progress.compared_ppm = std::max(others.ppm(), progress.compared_ppm.value_or(0));
  return progress;
}

// Whether the stage waits for an edge. An edge that was silent when the stage began takes the version when it
// comes back, so the stage does not wait for it. An edge that went silent later may have failed because of
// the version, so the stage waits for it, unless it was draining.
bool RolloutCore::is_awaited(std::int64_t now_ms, const ObservedEdge& edge, std::uint64_t version) const {
  if (!edge.report) return false;
  if (!is_silent(now_ms, edge)) return edge.report->config_version != version;
  return edge.heard_ms + silent_ms_ >= began_ms_ && !edge.report->draining;
}

bool RolloutCore::knows_who_is_silent(std::int64_t now_ms, std::span<const ObservedEdge> edges) const {
  const auto was_heard = [](const ObservedEdge& edge) { return edge.report.has_value(); };
  return std::all_of(edges.begin(), edges.end(), was_heard) ||
         now_ms - listens_since_ms_.value_or(now_ms) >= silent_ms_;
}

RolloutDecision RolloutCore::next_stage(const wire::Rollout& rollout,
                                        std::span<const ObservedEdge> edges) const {
  if (rollout.stage + 1 == rollout.plan.stages.size()) return {DecisionKind::kFinish, "", {}};
  ErrorCounts joining;
  for (const ObservedEdge& edge : edges) {
    const bool joins =
        !is_let_in(rollout.plan, rollout.stage, edge) && is_let_in(rollout.plan, rollout.stage + 1, edge);
    if (joins) joining += rates_.lately(edge.name);
  }
  RolloutDecision decision{DecisionKind::kStage, "", {}};
  if (joining.requests >= std::max<std::uint64_t>(rollout.plan.least_requests, 1))
    decision.baseline_ppm = std::max(joining.ppm(), rollout.baseline_ppm.value_or(0));
  return decision;
}

RolloutDecision RolloutCore::decide(std::int64_t now_ms, const wire::FleetConfig& fleet,
                                    std::span<const ObservedEdge> edges) {
  const wire::Rollout* const rollout = fleet.rollout();
  if (rollout == nullptr) {
    version_ = 0;
    good_since_ms_.reset();
    return {};
  }
  const bool is_other = rollout->document.version != version_ || rollout->stage != stage_;
  if (is_other || rollout->is_halted != was_halted_) {
    version_ = rollout->document.version, stage_ = rollout->stage, was_halted_ = rollout->is_halted;
    began_ms_ = now_ms;
    good_since_ms_.reset();
  }
  if (rollout->is_halted) return {};
  const StageProgress progress = this->progress(now_ms, *rollout, edges);
  const DecisionKind on_failure = fleet.stable() == nullptr ? DecisionKind::kHalt : DecisionKind::kRollBack;
  if (!progress.refused_by.empty())
    return {on_failure, progress.refused_by + " has refused the version: " + progress.refusal, {}};
  if (progress.most_crashes >= kMostCrashes) {
    return {on_failure,
            progress.most_crashes_by + " has crashed " + std::to_string(progress.most_crashes) +
                " times with the version",
            {}};
  }
  const std::uint64_t rate = progress.errors.ppm();
  const bool is_judged = progress.compared_ppm && progress.errors.requests >= rollout->plan.least_requests;
  if (is_judged && rate > *progress.compared_ppm + rollout->plan.error_budget_ppm) {
    return {on_failure,
            percent(rate) + " of " + std::to_string(progress.errors.requests) +
                " requests are errors, compared with " + percent(*progress.compared_ppm) +
                " before or on other edges",
            {}};
  }
  if (!knows_who_is_silent(now_ms, edges)) return {};
  const bool is_complete = progress.waiting_for.empty() && (progress.edges == 0 || progress.running > 0);
  if (!is_complete) {
    good_since_ms_.reset();
    if (now_ms - began_ms_ < rollout->plan.apply_timeout_ms) return {};
    const std::string names = names_of(progress);
    return {DecisionKind::kHalt,
            names.empty() ? "no edge of the stage has reported" : "not applied in time by " + names,
            {}};
  }
  // After a crash the waiting time of the stage begins again.
  if (!good_since_ms_ || progress.crashes != crashes_) good_since_ms_ = now_ms;
  crashes_ = progress.crashes;
  const bool is_empty = progress.edges == 0;
  if (!is_empty && now_ms - *good_since_ms_ < rollout->plan.stages[rollout->stage].wait_ms) return {};
  return next_stage(*rollout, edges);
}

}  // namespace meridian::control
