#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "lib/base/clock.h"
#include "lib/base/mutex.h"
#include "lib/base/random.h"
#include "lib/base/result.h"

struct event;
struct event_base;

namespace meridian {

class TimerWheel;
class SendBatch;
class EventLoop;
class Network;
Network& system_network();  // see lib/net/connect.h

// One link of a ring.
struct DeferredCallLink {
  DeferredCallLink* prev = this;
  DeferredCallLink* next = this;
  void unlink() {
    prev->next = next;
    next->prev = prev;
    prev = next = this;
  }
  void insert_before(DeferredCallLink& end) {
    prev = end.prev;
    next = &end;
    prev->next = end.prev = this;
  }
};

// Runs its work once, soon: after the events of this turn when scheduled inside one, otherwise in the next
// turn; never inside schedule(). For streams that hold buffered bytes, and for answers that must not arrive
// inside the call that asked. Destroying the object cancels the work. On its loop's thread; the work may
// destroy the object.
class DeferredCall : private DeferredCallLink {
 public:
  DeferredCall(EventLoop& loop, std::function<void()> work);
  ~DeferredCall() { cancel(); }
  DeferredCall(const DeferredCall&) = delete;
  DeferredCall& operator=(const DeferredCall&) = delete;
  // Does nothing if the work is already scheduled.
  void schedule();
  void cancel() { unlink(); }
  bool scheduled() const { return next != this; }

 private:
  friend class EventLoop;
  EventLoop& loop_;
  std::function<void()> work_;
};

// The event loop of one thread: descriptors, timers, and work posted by other threads. Uses libevent's raw
// events. Only post() and stop() may be called from other threads. Everything that lives on a loop (watches,
// timers, streams) must be destroyed before it.
//
// A turn is: wait, the descriptors that are ready, due timers, Soon work, batched sends, at_end_of_turn()
// work.
class EventLoop {
 public:
  // Also sets SIGPIPE to be ignored, unless the program handles it: a write to a closed socket is an error
  // value here and not a signal. The clock, the network and the source of random numbers are passed in here,
  // for everything that lives on the loop; all outlive it.
  [[nodiscard]] static Result<std::unique_ptr<EventLoop>> create(const Clock& clock = system_clock(),
                                                                 Network& network = system_network(),
                                                                 Random& random = system_random());
  ~EventLoop();
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  // Runs until stop(). May be called again afterwards. A stop() that came before run() ends it after one
  // turn.
  void run();
  // Handles what is ready now and returns; for tests that step by hand. Timers follow the injected clock.
  void run_once();
  // The same for a loop on a simulated network: the turn asks the kernel for no descriptors.
  void run_once_simulated() EXCLUDES(posted_mutex_);
  // Whether another turn would have work before the next timer is due, as far as the loop itself knows.
  bool has_work() const EXCLUDES(posted_mutex_);
  // From any thread.
  void stop();
  // From any thread: `work` runs on the loop's thread, in order of posting. Many posts wake the loop once.
  void post(std::function<void()> work);
  // On the loop's thread: `work` runs once, after the events that are ready in this turn (used to write a
  // turn's answers at once). Work that is added by such work runs at the end of the next turn.
  void at_end_of_iteration(std::function<void()> work);

  // The time is read once per turn of the loop, so calling this costs nothing.
  std::int64_t now_ms() const { return now_ms_; }
  std::int64_t now_us() const { return now_us_; }
  std::int64_t wall_ms() const { return wall_ms_; }
  const Clock& clock() const { return clock_; }
  Network& network() const { return network_; }
  Random& random() const { return random_; }

  event_base* base() const { return base_; }
  TimerWheel& wheel() { return *wheel_; }

  // Small messages of a turn are sent together from now on; see BatchedSend.
  void enable_send_batching();
  // Returns nullptr if each connection sends by itself.
  SendBatch* send_batch() const { return send_batch_.get(); }
  // Bodies from this size on are sent by sendfile(), smaller ones are copied. See measure_least_file_bytes().
  static constexpr std::size_t kMinFileBytes = 16 * 1024;
  void set_min_sendfile_bytes(std::size_t bytes) { min_sendfile_bytes_ = bytes; }
  std::size_t min_sendfile_bytes() const { return min_sendfile_bytes_; }

  // For code in lib/net that libevent calls directly: makes sure that this turn's time has been read.
  void ensure_time_is_fresh() {
    if (!time_is_fresh_) update_cached_time();
  }
  // Runs the scheduled Soon work now. For a descriptor's handler that produces many large answers at once:
  // they go to the sockets while they are still in the processor's cache. Only on_fd() may call this, and the
  // work must not destroy the owner of that handler.
  void run_deferred_calls();
  // Scratch memory that any code on this loop may use within one call, never across calls.
  static constexpr std::size_t kScratchBytes = 16384;
  char* scratch() { return scratch_.get(); }

 private:
  friend class DeferredCall;
  friend class Timer;
  EventLoop(const Clock& clock, Network& network, Random& random);
  Result<void> open();
  void run_iteration(bool may_wait);
  void run_local_work();
  bool has_local_work() const;  // besides what other threads have posted
  bool has_posted_work() const EXCLUDES(posted_mutex_);
  void update_cached_time();
  void run_end_of_iteration();
  void on_posted() EXCLUDES(posted_mutex_);
  void run_posted();
  void set_wake_timer();
  void on_wake_timer();
  // The start time for a deadline: the turn's time inside a turn, otherwise the clock's.
  std::int64_t deadline_base_ms() const { return time_is_fresh_ ? now_ms_ : clock_.mono_ms(); }

  const Clock& clock_;
  Network& network_;
  Random& random_;
  event_base* base_ = nullptr;
  event* posted_event_ = nullptr;
  event* wake_event_ = nullptr;
  int posted_fd_ = -1;
  int wake_fd_ = -1;
  bool time_is_fresh_ = false;
  std::int64_t now_ms_ = 0;
  std::int64_t now_us_ = 0;
  std::int64_t wall_ms_ = 0;
  std::int64_t wake_ms_ = 0;  // the deadline of wake_fd_; 0: not set
  std::unique_ptr<TimerWheel> wheel_;
  std::unique_ptr<SendBatch> send_batch_;
  std::size_t min_sendfile_bytes_ = kMinFileBytes;
  std::unique_ptr<char[]> scratch_;
  DeferredCallLink deferred_calls_;  // the sentinel of the ring of scheduled work
  std::vector<std::function<void()>> end_of_iteration_;
  std::vector<std::function<void()>> end_of_iteration_running_;
  std::atomic<bool> stopping_{false};
  // Guards the work that other threads have posted. Held while one item is pushed or the list is swapped.
  mutable Mutex posted_mutex_;
  std::vector<std::function<void()>> posted_ GUARDED_BY(posted_mutex_);
  std::vector<std::function<void()>> posted_running_;
};

// A deadline on a loop. Moving an armed timer to a later time costs one store, because the wheel checks again
// at the old time. Cancelling costs the same. The resolution is 10 ms, and a timer never fires early by the
// time of the turn that armed it. Destroying the timer cancels it. on_fire may destroy the timer or arm it
// again.
class Timer {
 public:
  Timer(EventLoop& loop, std::function<void()> on_fire);
  ~Timer();
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;
  void arm(std::int64_t delay_ms);
  void cancel() { deadline_ms_ = 0; }
  bool armed() const { return deadline_ms_ != 0; }

 private:
  friend class TimerWheel;
  EventLoop& loop_;
  std::function<void()> on_fire_;
  std::int64_t deadline_ms_ = 0;
  std::int64_t slot_tick_ = 0;  // where the wheel holds it; 0: not in the wheel
  Timer* prev_ = nullptr;
  Timer* next_ = nullptr;
};

// Called when a descriptor is ready.
class FdHandler {
 public:
  // May destroy the watch.
  virtual void on_fd_ready(bool readable, bool writable) = 0;

 protected:
  ~FdHandler() = default;
};

// Watches a descriptor on a loop. Readiness is level-triggered and persistent. Asking for an event that is
// already watched costs nothing. Reading is switched off only when data arrives that nobody wants, so a pause
// between two reads costs nothing either. The watch does not own the descriptor; destroy the watch before
// closing it.
class FdWatch {
 public:
  FdWatch(EventLoop& loop, int fd, FdHandler& handler);
  ~FdWatch();
  FdWatch(const FdWatch&) = delete;
  FdWatch& operator=(const FdWatch&) = delete;
  void set_interest(bool readable, bool writable);

 private:
  static void on_event(int fd, short what, void* self);
  void set_event_enabled(event*& event, short kind, bool on);

  EventLoop& loop_;
  int fd_;
  FdHandler& handler_;
  event* read_event_ = nullptr;
  event* write_event_ = nullptr;
  bool want_read_ = false;
  bool want_write_ = false;
  bool watching_read_ = false;  // the kernel watches this event, perhaps although it is not wanted
  bool watching_write_ = false;
};

}  // namespace meridian
