#include <event2/event.h>

#include "lib/base/check.h"
#include "lib/net/loop/event_loop.h"

namespace meridian {

FdWatch::FdWatch(EventLoop& loop, int fd, FdHandler& handler) : loop_(loop), fd_(fd), handler_(handler) {}

FdWatch::~FdWatch() {
  if (read_event_ != nullptr) event_free(read_event_);
  if (write_event_ != nullptr) event_free(write_event_);
}

// Uses one libevent event per direction, so that changing the interest in either takes a single epoll_ctl.
void FdWatch::set_event_enabled(event*& event, short kind, bool on) {
  if (on && event == nullptr) {
    event = event_new(loop_.libevent_base(), fd_, static_cast<short>(kind | EV_PERSIST), on_event, this);
    CHECK(event != nullptr);
  }
  const int failed = on ? event_add(event, nullptr) : event_del(event);
  if (failed != 0) BUG_COUNT();
}

void FdWatch::set_interest(bool readable, bool writable) {
  want_read_ = readable;
  if (readable && !watching_read_) {
    watching_read_ = true;
    set_event_enabled(read_event_, EV_READ, true);
  }
  want_write_ = writable;
  if (writable != watching_write_) {
    watching_write_ = writable;
    set_event_enabled(write_event_, EV_WRITE, writable);
  }
}

void FdWatch::on_event(int, short what, void* self) {
  auto* watch = static_cast<FdWatch*>(self);
  EventLoop& loop = watch->loop_;  // the handler may destroy the watch
  loop.ensure_time_is_fresh();
  if ((what & EV_READ) != 0 && !watch->want_read_) {
    watch->watching_read_ = false;
    watch->set_event_enabled(watch->read_event_, EV_READ, false);
    return;
  }
  watch->handler_.on_fd_ready((what & EV_READ) != 0, (what & EV_WRITE) != 0);
  loop.check_allocations();
}

}  // namespace meridian
