#include "edge/fill/ssd_body.h"

#include <utility>

namespace meridian::edge {

bool SsdBody::append(Slice bytes) {
  const SsdFill::Write written = ssd_->append(std::move(bytes));
  if (written == SsdFill::Write::kFailed) return false;
  if (!body_ && ssd_->large() != nullptr) body_ = DetachedBody::of(ssd_->large());
  if (body_) scope_.fill->body().set_backing(body_, ssd_->readable_bytes());
  if (written == SsdFill::Write::kFull) wait();
  return true;
}

SsdFill::Write SsdBody::commit() {
  const SsdFill::Write written = ssd_->commit([this] { return scope_.still_valid(); });
  if (written == SsdFill::Write::kFull) wait();
  return written;
}

void SsdBody::wait() {
  if (std::exchange(lags_, true)) return;
  EventLoop& loop = scope_.context.loop();
  lags_since_ms_ = loop.now_ms();
  if (!timer_) timer_.emplace(loop, [this] { look_at_disk(); });
  timer_->arm(ssd_->patience_ms());
  ssd_->when_room(loop, [this] {
    lags_ = false;
    if (!ssd_) return;
    timer_->cancel();
    moved_(true);
  });
}

// A disk that moves, however slowly, is waited for. One that hangs is not: it would hold the connection to
// the origin, and all who read, for as long as it likes.
void SsdBody::look_at_disk() {
  if (!lags_) return;
  const std::int64_t waited_ms = scope_.context.loop().now_ms() - lags_since_ms_;
  if (!ssd_->disk_hangs() && waited_ms < ssd_->most_patience_ms()) return timer_->arm(ssd_->patience_ms());
  ssd_->give_up();
  moved_(false);
}

void SsdBody::close() {
  scope_.fill->body().set_backing({}, 0);
  body_.reset();
  ssd_.reset();
  if (std::exchange(lags_, false)) timer_->cancel();
}

}  // namespace meridian::edge
