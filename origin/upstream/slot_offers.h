#pragma once

#include <algorithm>
#include <cstdint>
#include <list>
#include <memory>
#include <utility>

#include "lib/base/mutex.h"
#include "lib/net/event_loop.h"

namespace meridian::upstream {

class PreemptibleSlotList;

// A request that holds a slot while its client is slow. Called on its own loop.
class PreemptibleRequest {
 public:
  // Another request waits for the slot: this one is to end.
  virtual void on_slot_preempted() = 0;

 protected:
  ~PreemptibleRequest() = default;
};

// Destroying it takes the offer back. On the holder's loop.
class PreemptibleSlot {
 public:
  PreemptibleSlot() = default;
  PreemptibleSlot(PreemptibleSlot&& other) noexcept = default;
  PreemptibleSlot& operator=(PreemptibleSlot&& other) noexcept {
    if (entry_) withdraw();
    entry_ = std::move(other.entry_);
    return *this;
  }
  ~PreemptibleSlot() {
    if (entry_) withdraw();
  }
  explicit operator bool() const { return entry_ != nullptr; }

 private:
  friend class PreemptibleSlotList;
  struct Entry;
  explicit PreemptibleSlot(std::shared_ptr<Entry> entry) : entry_(std::move(entry)) {}
  void withdraw();
  std::shared_ptr<Entry> entry_;
};

// The slots of one target that requests of slow clients would give up if others wait, the oldest offer first.
// Any thread; outlives its offers.
class PreemptibleSlotList {
 public:
  PreemptibleSlotList() = default;
  PreemptibleSlotList(const PreemptibleSlotList&) = delete;
  PreemptibleSlotList& operator=(const PreemptibleSlotList&) = delete;

  PreemptibleSlot mark_preemptible(EventLoop& loop, PreemptibleRequest& holder) EXCLUDES(mutex_);
  // Asks for one slot, if any is offered. The slot comes through the queue of the target's Slots.
  void preempt_oldest() EXCLUDES(mutex_);

 private:
  friend class PreemptibleSlot;
  using Entry = PreemptibleSlot::Entry;

  // Guards the offers. Held while one is added or removed.
  Mutex mutex_;
  std::list<std::shared_ptr<Entry>> offers_ GUARDED_BY(mutex_);
};

// Returns the time until a request that waits for a slot next asks for an offer: five times within the
// queue's timeout, and at least once a second.
inline std::int64_t preemption_poll_ms(std::int64_t left_ms, std::int64_t timeout_ms) {
  return std::min({left_ms, timeout_ms / 5 + 1, std::int64_t{1000}});
}

}  // namespace meridian::upstream
