#include "edge/health/balancer_withdrawal.h"

#include <algorithm>
#include <utility>

namespace meridian::edge {
namespace {

constexpr std::int64_t kCheckSampleMs = 500;
// A checker with a longer interval cannot notice a stop in time.
constexpr std::int64_t kMaxCheckIntervalMs = 15'000;

}  // namespace

BalancerWithdrawal::BalancerWithdrawal(Dependencies deps)
    : deps_(std::move(deps)), timer_(deps_.loop, [this] { on_timer(); }) {
  timer_.arm(kCheckSampleMs);
}

void BalancerWithdrawal::begin(std::int64_t limit_ms, std::function<void(std::int64_t)> done) {
  sample();
  if (limit_ms == 0 || !is_polled() || !deps_.has_other_edge()) return done(0);
  deps_.logger.info("serving until the load balancer has moved the clients, at most for `drain_timeout`");
  began_ms_ = last_request_ms_ = deps_.loop.now_ms();
  limit_ms_ = limit_ms;
  checks_before_stop_ = checks_;
  done_ = std::move(done);
}

void BalancerWithdrawal::sample() {
  const std::int64_t now_ms = deps_.loop.now_ms();
  if (const std::uint64_t requests = deps_.count_requests(); std::exchange(requests_, requests) != requests)
    last_request_ms_ = now_ms;
  if (const std::uint64_t checks = deps_.count_checks(); std::exchange(checks_, checks) == checks) return;
  const std::optional<std::int64_t> previous_ms = std::exchange(last_check_ms_, now_ms);
  // Several checkers interleave, so a short gap must not replace a long one.
  if (previous_ms && now_ms - *previous_ms <= kMaxCheckIntervalMs + kCheckSampleMs)
    polled_until_ms_ = std::max(polled_until_ms_, now_ms + 2 * (now_ms - *previous_ms + kCheckSampleMs));
}

void BalancerWithdrawal::on_timer() {
  timer_.arm(kCheckSampleMs);
  sample();
  if (!done_) return;
  const std::int64_t now_ms = deps_.loop.now_ms();
  const bool have_clients_left =
      checks_ - checks_before_stop_ >= kFailedChecks && now_ms - last_request_ms_ >= kIdleMs;
  if (have_clients_left || !is_polled() || now_ms - began_ms_ >= limit_ms_)
    std::exchange(done_, nullptr)(now_ms - began_ms_);
}

}  // namespace meridian::edge
