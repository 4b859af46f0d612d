#include "edge/problems/origin_problem_detector.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "lib/base/calendar_date.h"
#include "lib/wire/detour.h"

namespace meridian::edge {
namespace {

const DnsFailureTracker::FailingName* find_failing_name(const OriginProblemDetector::FailingNames& names,
                                                        const upstream::SharedTargetState& target) {
  const auto found = std::find_if(names.begin(), names.end(),
                                  [&](const auto& each) { return each.name == target.url().host; });
  return found == names.end() ? nullptr : &*found;
}

// Returns true if requests avoid the target, or are repeated at another one. Other 5xx responses reach users.
bool does_fault_cause_failover(const OriginFault& fault, upstream::SharedUpstreamGroup& group,
                               std::size_t index) {
  return fault.kind != wire::ProblemKind::kAppErrors || group.target(index).is_down() ||
         group.options().server_errors_count ||
         group.classify_response(index, fault.status) == upstream::AttemptOutcome::kUnavailable;
}

// The probers can divert all requests before any of them has failed to connect, which leaves no evidence.
bool is_avoided(upstream::SharedUpstreamGroup& group, std::size_t index) {
  upstream::SharedTargetState& target = group.target(index);
  return target.is_down() || target.reachability().is_unreachable() ||
         group.reachability().current_path_fault() == upstream::NetworkPathFault::kNoConnection;
}

std::optional<int> find_block_of_this_edge(upstream::SharedUpstreamGroup& group, std::int64_t now_ms) {
  return group.refusals().find_recent_block(upstream::SharedUpstreamGroup::kDirectRoute, now_ms);
}

// Names the requests that fail at the target and are served elsewhere. Returns "" if there are none.
std::string describe_diverted_requests(upstream::SharedUpstreamGroup& group, std::size_t index,
                                       std::int64_t now_ms) {
  std::string name = group.target_breakers().find_diverted_class(index, now_ms);
  if (!name.empty())
    return "`" + name + "` fails at this origin; the site's other origins take those requests";
  if (group.target(index).options().backup) return {};
  if (const std::optional<int> status = find_block_of_this_edge(group, now_ms)) {
    return "the origin answers " + std::to_string(*status) +
           " to this edge, but serves other edges; the edge fetches through them";
  }
  name = group.route_breakers().find_diverted_class(upstream::SharedUpstreamGroup::kDirectRoute, now_ms);
  return name.empty() ? name : "`" + name + "` fails from this edge; " + std::string(wire::kDivertedCause);
}

}  // namespace

void OriginProblemDetector::set_groups(std::vector<Group> groups) {
  groups_ = std::move(groups);
  if (suspects_.empty()) return;
  std::map<Group, std::vector<TargetState>> kept;
  for (const Group& group : groups_) kept.insert(suspects_.extract(group));
  suspects_ = std::move(kept);
}

void OriginProblemDetector::forget_responses() {
  for (auto& [group, states] : suspects_) {
    for (TargetState& state : states) state.responses = {};
  }
}

void OriginProblemDetector::detect(const FailingNames& names, DetectedProblems& to) {
  for (std::size_t i = 0; i < std::min(groups_.size(), kGroupsPerRound); ++i) {
    const Group& group = groups_[next_group_++ % groups_.size()];
    if (is_suspect(*group, names)) suspects_.try_emplace(group, group->target_count());
  }
  for (auto at = suspects_.begin(); at != suspects_.end();) {
    const Group& group = at->first;
    std::vector<TargetState>& states = at->second;
    for (std::size_t i = 0; i < states.size(); ++i) diagnose(group, i, names, states[i]);
    for (std::size_t i = 0; i < states.size(); ++i) {
      if (auto problem = find_problem(*group, i, states, names)) to.push_back(*std::move(problem));
    }
    at = is_suspect(*group, names) ? std::next(at) : suspects_.erase(at);
  }
}

bool OriginProblemDetector::is_suspect(upstream::SharedUpstreamGroup& group,
                                       const FailingNames& names) const {
  for (std::size_t i = 0; i < group.target_count(); ++i) {
    upstream::SharedTargetState& target = group.target(i);
    if (target.evidence().has_failures() || is_avoided(group, i) ||
        find_failing_name(names, target) != nullptr || expiring_certificate(group, i))
      return true;
  }
  return group.target_breakers().has_failures() || group.route_breakers().has_failures() ||
         find_block_of_this_edge(group, clock_.mono_ms());
}

// Without verification, the expiry has no effect.
std::optional<upstream::TargetEvidence::Certificate> OriginProblemDetector::expiring_certificate(
    upstream::SharedUpstreamGroup& group, std::size_t index) const {
  if (!group.target(index).url().tls || !group.options().tls.verify) return std::nullopt;
  const auto certificate = group.target(index).evidence().certificate();
  return certificate && certificate->validity.is_near_expiry(clock_.wall_ms()) ? certificate : std::nullopt;
}

// Updates `state.fault`. The earliest stage of a request that fails is the cause: name, connection, response.
void OriginProblemDetector::diagnose(const Group& group, std::size_t index, const FailingNames& names,
                                     TargetState& state) {
  const std::int64_t now_ms = clock_.mono_ms();
  upstream::SharedTargetState& target = group->target(index);
  const upstream::TargetEvidence::Sample sample = target.evidence().take_sample();
  const DnsFailureTracker::FailingName* const name = find_failing_name(names, target);
  if (name == nullptr) state.name_fails_since_ms.reset();
  if (name != nullptr && !state.name_fails_since_ms) state.name_fails_since_ms = now_ms;

  state.fault = diagnose_connect_failures(sample.connects, target.server_name());
  // Old addresses outlive a removed name only briefly, and open connections hide the fault until they close.
  if (name != nullptr && (name->is_gone || !name->out_of_date_ms) &&
      now_ms - state.name_fails_since_ms.value_or(now_ms) >= kNameConfirmMs)
    state.fault = {wire::ProblemKind::kOriginNotResolved, "cannot resolve " + name->name + ": " + name->why};
  if (state.fault) {
    state.responses = {};
  } else {
    state.responses.add(sample.responses, now_ms);
    state.fault = state.responses.fault();
  }
  if (!state.responses.has_failures()) target.evidence().clear_failures();

  const auto certificate = expiring_certificate(*group, index);
  const bool is_certificate_due = certificate && now_ms - certificate->seen_ms >= kCertificateProbeMs;
  // Requests that keep failing make a test connection needless.
  const bool needs_probe = sample.connects.count > 0
                               ? now_ms - sample.connects.last_ms >= kProbeMs
                               : name != nullptr || is_avoided(*group, index) || is_certificate_due;
  if (needs_probe && (!state.probed_ms || now_ms - *state.probed_ms >= kProbeMs) && probe_(group, index))
    state.probed_ms = now_ms;
}

std::optional<DetectedProblem> OriginProblemDetector::find_problem(upstream::SharedUpstreamGroup& group,
                                                                   std::size_t index,
                                                                   std::vector<TargetState>& states,
                                                                   const FailingNames& names) const {
  using Kind = wire::ProblemKind;
  const upstream::SharedTargetState& target = group.target(index);
  DetectedProblem problem{.kind = Kind::kOriginDegraded,
                          .site = group.options().name,
                          .subject = target.options().url,
                          .quotes_latest_error = true};
  std::optional<std::int64_t>& outage_ms = states[index].outage_ms;
  const std::string diverted = describe_diverted_requests(group, index, clock_.mono_ms());
  if (const std::optional<OriginFault>& fault = states[index].fault) {
    problem.cause = fault->cause;
    problem.is_origin_down = fault->kind != Kind::kAppErrors;
    const bool has_other =
        std::any_of(states.begin(), states.end(), [](const auto& each) { return !each.fault; });
    const bool has_failover =
        has_other && (!diverted.empty() || does_fault_cause_failover(*fault, group, index));
    const bool has_relays = problem.is_origin_down && group.reachability().is_served_by_relays();
    if (!has_failover && !has_relays) outage_ms = clock_.mono_ms();
    if (outage_ms && clock_.mono_ms() - *outage_ms < kDowngradeMs) {
      problem.kind = fault->kind;
    } else if (diverted.empty()) {
      problem.cause += has_failover ? "; the site's other origins take its requests"
                                    : "; " + std::string(wire::kRelayedCause);
    }
    if (!diverted.empty()) problem.cause += "; " + diverted;
    return problem;
  }
  outage_ms.reset();
  if (!diverted.empty()) {
    problem.cause = diverted;
    return problem;
  }
  if (group.target(index).packet_loss().is_lossy()) {
    problem.cause = "the path to the origin loses packets or drops large ones";
    return problem;
  }
  // The delay lets a test connection find a more precise cause first.
  problem.confirm_ms = 2 * kProbeMs;
  if (const auto* const name = find_failing_name(names, target); name != nullptr && name->out_of_date_ms) {
    problem.cause = "cannot resolve " + name->name + ": " + name->why + "; its old addresses stay in use";
    return problem;
  }
  if (const upstream::TargetStateSnapshot state = target.snapshot(clock_.mono_ms());
      state.health == upstream::TargetStateSnapshot::Health::kDown) {
    problem.cause = "the origin fails its health check: " + state.why_down;
    return problem;
  }
  // A certificate that was seen long ago may have been renewed since.
  const auto certificate = expiring_certificate(group, index);
  if (!certificate || clock_.mono_ms() - certificate->seen_ms > 2 * kCertificateProbeMs) return std::nullopt;
  problem.kind = Kind::kOriginCertificateExpiring;
  problem.cause =
      "the origin's certificate expires on " + format_calendar_date(certificate->validity.not_after_ms);
  problem.confirm_ms = 0;
  return problem;
}

}  // namespace meridian::edge
