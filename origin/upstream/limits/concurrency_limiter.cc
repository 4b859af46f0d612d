#include "origin/upstream/limits/concurrency_limiter.h"

#include "lib/base/fair_share.h"

namespace meridian::upstream {

// One waiter in the slot queue. `waiter` is accessed only on the waiter's event loop; `queued` and `at` are
// guarded by the ConcurrencyLimiter mutex.
struct SlotQueueTicket::QueueEntry {
  QueueEntry(ConcurrencyLimiter& slots_in, EventLoop& loop_in, SlotWaiter& waiter_in,
             QueueClass queue_class_in)
      : slots(slots_in), loop(loop_in), waiter(&waiter_in), queue_class(queue_class_in) {}
  ConcurrencyLimiter& slots;
  EventLoop& loop;
  SlotWaiter* waiter;
  const QueueClass queue_class;
  bool queued = true;
  std::list<std::shared_ptr<QueueEntry>>::iterator at;
};

// A slot in transit to a waiter's event loop. The destructor releases it if the callback never runs or the
// waiter has cancelled.
struct ConcurrencyLimiter::Grant {
  std::shared_ptr<ConcurrencyLimiter> slots;
  std::shared_ptr<QueueEntry> place;
  ConcurrencySlot slot;
};

void ConcurrencySlot::reset() {
  if (slots_ != nullptr) std::exchange(slots_, nullptr)->release(queue_class_);
}

void SlotQueueTicket::leave_queue() {
  if (!entry_) return;
  entry_->waiter = nullptr;
  entry_->slots.remove_waiter(*entry_);
  entry_.reset();
}

bool ConcurrencyLimiter::try_increment_running(std::uint64_t held) {
  unsigned now = running_.load(std::memory_order_seq_cst);
  while (now < fair_limit(running_max_.load(std::memory_order_relaxed), held)) {
    if (running_.compare_exchange_weak(now, now + 1, std::memory_order_seq_cst)) return true;
  }
  return false;
}

bool ConcurrencyLimiter::is_side_class_below_slot_limit() const {
  const unsigned max_running = running_max_.load(std::memory_order_relaxed);
  return running_in_side_ < max_running - max_running / 4;
}

ConcurrencySlot ConcurrencyLimiter::try_acquire(QueueClass queue_class) {
  if (waiting_.load(std::memory_order_seq_cst) != 0) return {};
  if (queue_class == QueueClass::kMain)
    return try_increment_running() ? ConcurrencySlot(this, queue_class) : ConcurrencySlot();
  MutexLock lock(mutex_);
  if (!is_side_class_below_slot_limit() || !try_increment_running()) return {};
  ++running_in_side_;
  return ConcurrencySlot(this, queue_class);
}

ConcurrencySlot ConcurrencyLimiter::try_acquire_share(std::uint64_t held, QueueClass queue_class) {
  if (held >= running_max_.load(std::memory_order_relaxed)) return try_acquire(queue_class);
  return try_increment_running(held) ? ConcurrencySlot(this, QueueClass::kMain) : ConcurrencySlot();
}

SlotQueueTicket ConcurrencyLimiter::enqueue_waiter(EventLoop& loop, SlotWaiter& waiter,
                                                   QueueClass queue_class) {
  MutexLock lock(mutex_);
  Queue& queue = queue_for_class(queue_class);
  if (queue.size() >= waiting_max_) return {};
  auto entry = std::make_shared<QueueEntry>(*this, loop, waiter, queue_class);
  entry->at = queue.insert(queue.end(), entry);
  waiting_.fetch_add(1, std::memory_order_seq_cst);
  // Check for free slots again, because a slot may have been freed before `waiting_` was incremented.
  grant_free_slots();
  return SlotQueueTicket(std::move(entry));
}

void ConcurrencyLimiter::set_limit(unsigned running_max) {
  if (running_max_.exchange(running_max, std::memory_order_seq_cst) >= running_max) return;
  MutexLock lock(mutex_);
  grant_free_slots();
}

void ConcurrencyLimiter::release(QueueClass queue_class) {
  running_.fetch_sub(1, std::memory_order_seq_cst);
  if (queue_class == QueueClass::kMain && waiting_.load(std::memory_order_seq_cst) == 0) return;
  MutexLock lock(mutex_);
  if (queue_class == QueueClass::kSide) --running_in_side_;
  grant_free_slots();
}

void ConcurrencyLimiter::grant_free_slots() {
  for (;;) {
    const bool main_waits = !queue_for_class(QueueClass::kMain).empty();
    const bool side_waits = !queue_for_class(QueueClass::kSide).empty() && is_side_class_below_slot_limit();
    if (!(main_waits || side_waits) || !try_increment_running()) return;
    const QueueClass queue_class = side_waits && (!main_waits || last_granted_ == QueueClass::kMain)
                                       ? QueueClass::kSide
                                       : QueueClass::kMain;
    last_granted_ = queue_class;
    if (queue_class == QueueClass::kSide) ++running_in_side_;
    Queue& queue = queue_for_class(queue_class);
    auto granted = std::make_shared<Grant>(
        Grant{shared_from_this(), std::move(queue.front()), ConcurrencySlot(this, queue_class)});
    queue.pop_front();
    waiting_.fetch_sub(1, std::memory_order_seq_cst);
    granted->place->queued = false;
    granted->place->loop.post([granted] {
      SlotWaiter* waiter = std::exchange(granted->place->waiter, nullptr);
      if (waiter != nullptr) waiter->on_slot_granted(std::move(granted->slot));
    });
  }
}

void ConcurrencyLimiter::remove_waiter(QueueEntry& entry) {
  MutexLock lock(mutex_);
  if (!entry.queued) return;
  entry.queued = false;
  waiting_.fetch_sub(1, std::memory_order_seq_cst);
  queue_for_class(entry.queue_class).erase(entry.at);
}

}  // namespace meridian::upstream
