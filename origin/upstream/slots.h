#pragma once

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <utility>

#include "lib/base/mutex.h"
#include "lib/net/event_loop.h"

namespace meridian::upstream {

class Slots;

// Each lane has a queue of its own, and they get free slots in turns. The side lane is for clients with many
// requests at once, and never has more than three quarters of the slots.
enum class Lane : std::uint8_t { kMain, kSide };

// The right to run one request at a target. Destroying the slot gives it back.
class Slot {
 public:
  Slot() = default;
  Slot(Slot&& other) noexcept : slots_(std::exchange(other.slots_, nullptr)), lane_(other.lane_) {}
  Slot& operator=(Slot&& other) noexcept {
    std::swap(slots_, other.slots_);
    std::swap(lane_, other.lane_);
    return *this;
  }
  ~Slot() { reset(); }
  void reset();
  explicit operator bool() const { return slots_ != nullptr; }

 private:
  friend class Slots;
  Slot(Slots* slots, Lane lane) : slots_(slots), lane_(lane) {}
  Slots* slots_ = nullptr;
  Lane lane_ = Lane::kMain;
};

// Called, on its own loop, when a slot is free for it.
class SlotWaiter {
 public:
  virtual void on_slot(Slot slot) = 0;

 protected:
  ~SlotWaiter() = default;
};

// A place in the queue; destroying it leaves the queue. A slot that was given to it in the meantime goes on
// to the next. On the waiter's loop.
class SlotTicket {
 public:
  SlotTicket() = default;
  SlotTicket(SlotTicket&& other) noexcept = default;
  SlotTicket& operator=(SlotTicket&& other) noexcept {
    leave();
    place_ = std::move(other.place_);
    return *this;
  }
  ~SlotTicket() { leave(); }
  explicit operator bool() const { return place_ != nullptr; }

 private:
  friend class Slots;
  struct Place;
  explicit SlotTicket(std::shared_ptr<Place> place) : place_(std::move(place)) {}
  void leave();
  std::shared_ptr<Place> place_;
};

// Limits the number of requests that run at one target, over all workers, and queues the others, first come,
// first served in each lane. Taking a free slot in the main lane is one compare-and-swap. A freed slot goes
// to the first waiter by post() to its loop, so that a later request cannot take it. There is no polling, and
// no wake-up is lost, because a waiter checks once more after it has been counted as waiting. Any thread;
// held by shared_ptr, outlives its slots and tickets.
class Slots : public std::enable_shared_from_this<Slots> {
 public:
  Slots(unsigned running_max, unsigned waiting_max) : running_max_(running_max), waiting_max_(waiting_max) {}
  Slots(const Slots&) = delete;
  Slots& operator=(const Slots&) = delete;

  // Returns an empty slot if all are taken, or others are already waiting.
  Slot try_acquire(Lane lane = Lane::kMain) EXCLUDES(mutex_);
  // Returns an empty ticket if the lane's queue is full. on_slot() is never called inside.
  SlotTicket wait(EventLoop& loop, SlotWaiter& waiter, Lane lane = Lane::kMain) EXCLUDES(mutex_);

  // Running requests continue. With more slots than before, waiting requests begin.
  void set_most(unsigned running_max) EXCLUDES(mutex_);

  unsigned running() const { return running_.load(std::memory_order_relaxed); }
  unsigned waiting() const { return waiting_.load(std::memory_order_relaxed); }

 private:
  friend class Slot;
  friend class SlotTicket;
  using Place = SlotTicket::Place;
  using Queue = std::list<std::shared_ptr<Place>>;
  struct Grant;

  bool take();
  void release(Lane lane) EXCLUDES(mutex_);
  bool side_has_room() const REQUIRES(mutex_);
  Queue& queue_of(Lane lane) REQUIRES(mutex_) { return queues_[static_cast<std::size_t>(lane)]; }
  void grant() REQUIRES(mutex_);
  void leave(Place& place) EXCLUDES(mutex_);

  std::atomic<unsigned> running_max_;
  const unsigned waiting_max_;
  std::atomic<unsigned> running_{0};
  std::atomic<unsigned> waiting_{0};
  // Guards the requests that wait for a slot. Held while one is pushed or popped and its loop is posted to;
  // a free slot needs no lock in the main lane.
  Mutex mutex_;
  std::array<Queue, 2> queues_ GUARDED_BY(mutex_);
  unsigned running_in_side_ GUARDED_BY(mutex_) = 0;
  Lane last_granted_ GUARDED_BY(mutex_) = Lane::kSide;
};

}  // namespace meridian::upstream
