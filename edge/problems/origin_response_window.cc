#include "edge/problems/origin_response_window.h"

#include <string>

namespace meridian::edge {
namespace {

std::uint64_t count_origin_requests(const upstream::TargetEvidence::Responses& responses) {
  return responses.good + responses.server_errors + responses.unanswered + responses.abandoned;
}

// Clients also leave long polls, so abandoned requests count only while no request succeeds.
std::uint64_t count_origin_failures(const upstream::TargetEvidence::Responses& responses) {
  return responses.server_errors + responses.unanswered + (responses.good == 0 ? responses.abandoned : 0);
}

OriginFault describe_response_fault(const upstream::TargetEvidence::Responses& all) {
  if (all.server_errors * 2 >= count_origin_failures(all)) {
    return {wire::ProblemKind::kAppErrors,
            "the app answers most requests with status " + std::to_string(all.last_status), all.last_status};
  }
  if (all.unanswered == 0 || all.last_error.code == ErrorCode::kTimeout)
    return {wire::ProblemKind::kOriginUnreachable, "the origin does not answer requests in time"};
  return {wire::ProblemKind::kOriginUnreachable,
          "most requests to the origin fail: " + all.last_error.context};
}

}  // namespace

void OriginResponseWindow::add(const upstream::TargetEvidence::Responses& responses, std::int64_t now_ms) {
  // Abandoned requests may have been long polls, so they alone keep no fault through a long pause.
  const upstream::TargetEvidence::Responses before = sum();
  const bool is_certain = fault_ && before.server_errors + before.unanswered > 0;
  if (!samples_.empty() && now_ms - samples_.back().at_ms >= (is_certain ? kFaultIdleMs : kIdleMs))
    samples_.clear();
  if (samples_.empty()) first_failure_ms_ = now_ms;
  if (count_origin_requests(responses) > 0) {
    samples_.push_back({now_ms, responses});
    drop_old_samples();
  }
  const upstream::TargetEvidence::Responses all = sum();
  const std::uint64_t requests = count_origin_requests(all);
  const std::uint64_t failures = count_origin_failures(all);
  if (all.good == requests) samples_.clear();
  if (failures * 4 <= requests) return fault_.reset();
  if (!fault_ &&
      (failures < kMinResponses || failures * 2 <= requests || now_ms - first_failure_ms_ < kMinAgeMs))
    return;
  // The cause is a metric label, so an app that alternates between statuses keeps the first.
  const OriginFault current = describe_response_fault(all);
  if (!fault_ || fault_->kind != current.kind) fault_ = current;
}

void OriginResponseWindow::drop_old_samples() {
  std::uint64_t requests = count_origin_requests(sum());
  while (samples_.back().at_ms - samples_.front().at_ms >= kWindowMs) {
    requests -= count_origin_requests(samples_.front().responses);
    if (requests < kMinResponses) return;
    samples_.pop_front();
  }
}

upstream::TargetEvidence::Responses OriginResponseWindow::sum() const {
  upstream::TargetEvidence::Responses all;
  for (const TimedSample& sample : samples_) {
    const upstream::TargetEvidence::Responses& each = sample.responses;
    all.good += each.good;
    all.server_errors += each.server_errors;
    all.unanswered += each.unanswered;
    all.abandoned += each.abandoned;
    if (each.server_errors > 0) all.last_status = each.last_status;
    if (each.unanswered > 0) all.last_error = each.last_error;
  }
  return all;
}

}  // namespace meridian::edge
