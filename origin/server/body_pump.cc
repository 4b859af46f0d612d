#include "origin/server/body_pump.h"

#include <algorithm>
#include <utility>

namespace meridian::origin {
namespace {

using config::FaultAbortMode;

// Interval at which an injected reset checks whether the queued output has been flushed.
constexpr std::int64_t kFlushPollMs = 10;
// A rate-limited body is sent in up to this many portions per second.
constexpr std::uint64_t kRatePortions = 20;

}  // namespace

BodyPump::BodyPump(http::Exchange& exchange, std::unique_ptr<BodyProducer> body, std::string trailer_block,
                   const RequestFaultEffects& plan)
    : exchange_(exchange),
      body_(std::move(body)),
      trailer_block_(std::move(trailer_block)),
      plan_(plan),
      started_ms_(exchange.loop().now_ms()),
      timer_(exchange.loop(), [this] { send_until_blocked(); }) {}

void BodyPump::stop() {
  stopped_ = true;
  timer_.cancel();
  body_.reset();
}

void BodyPump::send_until_blocked() {
  // Guard against reentry: sending may call on_drained(), and a read may complete synchronously. The running
  // loop below continues the work.
  if (running_ || stopped_) return;
  running_ = true;
  while (!stopped_ && run_next_send_step() == Step::kContinue) {
  }
  running_ = false;
}

BodyPump::Step BodyPump::run_next_send_step() {
  if (timer_.is_armed() || read_pending_) return Step::kWait;
  if (plan_.body_delay_ms > 0 && sent_bytes_ >= plan_.body_delay_at) {
    timer_.arm(std::exchange(plan_.body_delay_ms, 0));
    return Step::kWait;
  }
  if (plan_.abort_mode != FaultAbortMode::kNone && plan_.aborts_in_body &&
      sent_bytes_ >= plan_.abort_at_bytes && !ended_)
    return inject_abort_fault();
  if (pending_.size > 0) return send_pending_bytes();
  if (!ended_) return request_next_piece();
  stopped_ = true;
  exchange_.finish(trailer_block_);
  return Step::kWait;
}

BodyPump::Step BodyPump::request_next_piece() {
  if (exchange_.queued_bytes() >= http::Exchange::kHighWater) return Step::kWait;
  read_pending_ = true;
  body_->read_next([this](Result<SharedBytes> piece) { on_body_piece_read(std::move(piece)); });
  return read_pending_ ? Step::kWait : Step::kContinue;
}

void BodyPump::on_body_piece_read(Result<SharedBytes> piece) {
  read_pending_ = false;
  if (stopped_) return;
  if (!piece) {
    stopped_ = true;
    exchange_.abort();
    return;
  }
  ended_ = piece->size == 0;
  pending_ = *std::move(piece);
  send_until_blocked();
}

BodyPump::Step BodyPump::send_pending_bytes() {
  std::uint64_t size = pending_.size;
  if (plan_.body_delay_ms > 0) size = std::min(size, plan_.body_delay_at - sent_bytes_);
  if (plan_.abort_mode != FaultAbortMode::kNone && plan_.aborts_in_body)
    size = std::min(size, plan_.abort_at_bytes - sent_bytes_);
  const std::size_t now = bytes_allowed_by_rate_limit(static_cast<std::size_t>(size));
  if (now == 0) {
    wait_for_rate_limit();
    return Step::kWait;
  }
  SharedBytes part = pending_.subrange(0, now);
  pending_ = pending_.subrange(now, pending_.size - now);
  sent_bytes_ += now;
  exchange_.send_body(std::move(part));
  return Step::kContinue;
}

std::size_t BodyPump::bytes_allowed_by_rate_limit(std::size_t wanted) const {
  if (plan_.rate_bytes_per_s == 0) return wanted;
  const auto elapsed_ms = static_cast<double>(exchange_.loop().now_ms() - started_ms_);
  const double budget =
      static_cast<double>(plan_.rate_bytes_per_s) * elapsed_ms / 1000 - static_cast<double>(sent_bytes_);
  return budget < 1 ? 0 : std::min(wanted, static_cast<std::size_t>(budget));
}

void BodyPump::wait_for_rate_limit() {
  const std::uint64_t portion = std::max<std::uint64_t>(plan_.rate_bytes_per_s / kRatePortions, 1);
  timer_.arm(static_cast<std::int64_t>(std::max<std::uint64_t>(portion * 1000 / plan_.rate_bytes_per_s, 1)));
}

BodyPump::Step BodyPump::inject_abort_fault() {
  // Hang for kMaxHangMs. The hang usually ends earlier, when the client disconnects and stop() is called.
  if (plan_.abort_mode == FaultAbortMode::kHang && !std::exchange(hung_, true)) {
    timer_.arm(kMaxHangMs);
    return Step::kWait;
  }
  // Wait until queued data is flushed, because a reset would discard it.
  if (plan_.abort_mode == FaultAbortMode::kReset && exchange_.queued_bytes() > 0) {
    timer_.arm(kFlushPollMs);
    return Step::kWait;
  }
  stopped_ = true;
  if (plan_.abort_mode == FaultAbortMode::kTruncate)
    exchange_.truncate_response();
  else
    exchange_.abort();
  return Step::kWait;
}

}  // namespace meridian::origin
