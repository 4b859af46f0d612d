#include "edge/request/peer/purge_wait_queue.h"

#include <algorithm>

#include "edge/request/request.h"

namespace meridian::edge {

PurgeWaitQueue::PurgeWaitQueue(EventLoop& loop, PurgeIndex& purges)
    : loop_(loop), purges_(purges), timer_(loop, [this] { resume_due_requests(); }) {
  purges_.add_watcher(*this);
}

PurgeWaitQueue::~PurgeWaitQueue() {
  purges_.remove_watcher(*this);
  cancellation_.cancel();
}

// The purge writer stores the applied sequence number and then reads `has_waiters_`; this function does the
// reverse. So at least one side sees the other's store, and no wake-up is lost.
void PurgeWaitQueue::wait_for_purge(Request& request, std::uint64_t seq, std::int64_t max_ms) {
  waiting_.push_back({&request, seq, loop_.now_ms() + max_ms});
  has_waiters_.store(true, std::memory_order_seq_cst);
  if (purges_.applied_seq() >= seq) {
    timer_.arm(0);
  } else if (!timer_.is_armed()) {
    timer_.arm(max_ms);
  }
}

void PurgeWaitQueue::remove_request(const Request& request) {
  const auto is_it = [&](const Waiter& each) { return each.request == &request; };
  std::erase_if(waiting_, is_it);
  std::erase_if(due_, is_it);
}

void PurgeWaitQueue::on_purges_applied() {
  if (!has_waiters_.exchange(false, std::memory_order_seq_cst)) return;
  loop_.post([this, token = cancellation_.token()] {
    if (!token.is_cancelled()) resume_due_requests();
  });
}

void PurgeWaitQueue::resume_due_requests() {
  const std::int64_t now_ms = loop_.now_ms();
  // Set `has_waiters_` before reading the applied sequence number, so that a concurrent purge cannot miss the
  // waiters; see wait_for_purge().
  has_waiters_.store(true, std::memory_order_seq_cst);
  const auto first_due = std::stable_partition(waiting_.begin(), waiting_.end(), [&](const Waiter& each) {
    return each.seq > purges_.applied_seq() && each.until_ms > now_ms;
  });
  due_.insert(due_.end(), first_due, waiting_.end());
  waiting_.erase(first_due, waiting_.end());
  if (!waiting_.empty()) {
    timer_.arm(std::max<std::int64_t>(waiting_.front().until_ms - now_ms, 1));
  } else {
    has_waiters_.store(false, std::memory_order_seq_cst);
  }
  // Resuming a request may add other requests to the queue or remove them.
  while (!due_.empty()) {
    Request& request = *due_.front().request;
    due_.pop_front();
    request.on_purges_caught_up();
  }
}

}  // namespace meridian::edge
