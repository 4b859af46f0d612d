#include "lib/quic/precise_timer.h"

#include <sys/timerfd.h>
#include <unistd.h>

#include <utility>

#include "lib/base/check.h"
#include "lib/net/system_error.h"

namespace meridian::quic {

Result<std::unique_ptr<PreciseTimerQueue>> PreciseTimerQueue::create(EventLoop& loop) {
  const int fd = ::timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
  if (fd < 0) return io_failure("cannot create a timerfd", errno);
  return std::unique_ptr<PreciseTimerQueue>(new PreciseTimerQueue(loop, fd));
}

PreciseTimerQueue::PreciseTimerQueue(EventLoop& loop, int fd)
    : clock_(loop.clock()), fd_(fd), watch_(new FdWatch(loop, fd, *this)) {
  watch_->set_interest(true, false);
}

PreciseTimerQueue::~PreciseTimerQueue() {
  watch_.reset();
  ::close(fd_);
}

void PreciseTimerQueue::on_fd_ready(bool, bool) {
  const std::uint64_t now = now_ns();
  // The loop also moves postponed timers that are not due yet, which saves their wakeups.
  while (!entries_.empty()) {
    PreciseTimer& timer = *entries_.begin()->second;
    if (timer.deadline_ns_ <= now) {
      timer.deadline_ns_ = PreciseTimer::kNever;
      timer.on_fire_();
    } else if (timer.deadline_ns_ == timer.entry_->first) {
      break;
    }
    move_entry(timer);
  }
  // Setting a timerfd also ends its readiness.
  set_wakeup(entries_.empty() ? PreciseTimer::kNever : entries_.begin()->first);
}

void PreciseTimerQueue::move_entry(PreciseTimer& timer) {
  auto node = entries_.extract(timer.entry_);
  node.key() = timer.deadline_ns_;
  timer.entry_ = entries_.insert(std::move(node));
}

void PreciseTimerQueue::set_wakeup(std::uint64_t at_ns) {
  constexpr std::int64_t kSecondNs = 1'000'000'000;
  wakeup_ns_ = at_ns;
  itimerspec when{};
  if (at_ns != PreciseTimer::kNever) {
    const std::uint64_t now = now_ns();
    const auto delay_ns =
        static_cast<std::int64_t>(at_ns > now ? std::min<std::uint64_t>(at_ns - now, INT64_MAX) : 1);
    when.it_value = {delay_ns / kSecondNs, delay_ns % kSecondNs};
  }
  CHECK(::timerfd_settime(fd_, 0, &when, nullptr) == 0);
}

PreciseTimer::PreciseTimer(PreciseTimerQueue& queue, std::function<void()> on_fire)
    : queue_(queue), on_fire_(std::move(on_fire)), entry_(queue.entries_.emplace(kNever, this)) {}

void PreciseTimer::arm_at(std::uint64_t deadline_ns) {
  deadline_ns_ = deadline_ns;
  if (deadline_ns < entry_->first) queue_.move_entry(*this);
  if (deadline_ns < queue_.wakeup_ns_) queue_.set_wakeup(deadline_ns);
}

}  // namespace meridian::quic
