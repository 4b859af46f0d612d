#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "lib/base/allocation_meter.h"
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
class StreamConnector;
// Returns the StreamConnector that uses real sockets (lib/net/socket/connect.h).
StreamConnector& system_network();

// A node of the circular doubly linked list of deferred callbacks.
struct IntrusiveListNode {
  IntrusiveListNode* prev = this;
  IntrusiveListNode* next = this;
  void unlink() {
    prev->next = next;
    next->prev = prev;
    prev = next = this;
  }
  void insert_before(IntrusiveListNode& end) {
    prev = end.prev;
    next = &end;
    prev->next = end.prev = this;
  }
};

// A deferred callback. Runs once after the I/O events of the current loop iteration, or in the next iteration
// if scheduled outside one; never inside schedule(). Used by streams with buffered input, and for results
// that must not be delivered re-entrantly. Destroying the object cancels the callback. Use only on the loop's
// thread. The callback may destroy the object.
class DeferredCall : private IntrusiveListNode {
 public:
  DeferredCall(EventLoop& loop, std::function<void()> work);
  ~DeferredCall() { cancel(); }
  DeferredCall(const DeferredCall&) = delete;
  DeferredCall& operator=(const DeferredCall&) = delete;
  // Does nothing if the work is already scheduled.
  void schedule();
  void cancel() { unlink(); }
  bool is_scheduled() const { return next != this; }

 private:
  friend class EventLoop;
  EventLoop& loop_;
  std::function<void()> work_;
};

// The event loop of one thread: file descriptors, timers, and work posted by other threads. Uses libevent's
// raw events. Only post() and stop() may be called from other threads. Everything attached to a loop
// (watches, timers, streams) must be destroyed before it.
//
// Each iteration waits, then runs: ready descriptors, due timers, DeferredCall callbacks, batched sends,
// defer_to_end_of_iteration() callbacks.
class EventLoop {
 public:
  // Creates a loop. Also ignores SIGPIPE unless the program handles it, so that a write to a closed socket
  // returns an error. The clock, network and random source are shared by everything on the loop, and must
  // outlive it.
  [[nodiscard]] static Result<std::unique_ptr<EventLoop>> create(const Clock& clock = system_clock(),
                                                                 StreamConnector& network = system_network(),
                                                                 Random& random = system_random());
  ~EventLoop();
  EventLoop(const EventLoop&) = delete;
  EventLoop& operator=(const EventLoop&) = delete;

  // Runs the event loop until stop() is called; may be called again afterwards. If stop() was called
  // beforehand, runs a single iteration.
  void run();
  // Runs one iteration without blocking, for tests that step the loop manually. Timers follow the injected
  // clock.
  void run_once();
  // Like run_once(), for a loop on a simulated network: does not poll the kernel for I/O events.
  void run_once_simulated() EXCLUDES(posted_mutex_);
  // Returns true if callbacks or sends are queued for the next iteration. Timers and I/O readiness are not
  // considered.
  bool has_queued_work() const EXCLUDES(posted_mutex_);
  // Stops the event loop after the current iteration. Thread-safe.
  void stop();
  // Queues `work` to run on the loop's thread, in FIFO order. Thread-safe. Consecutive posts wake the loop
  // only once.
  void post(std::function<void()> work);
  // Runs `work` once at the end of this loop iteration (used to flush its responses together). Work added by
  // such a callback runs at the end of the next iteration. Call only on the loop's thread.
  void defer_to_end_of_iteration(std::function<void()> work);

  // Returns the monotonic time, which is cached once per loop iteration.
  std::int64_t now_ms() const { return now_ms_; }
  std::int64_t now_us() const { return now_us_; }
  std::int64_t wall_ms() const { return wall_ms_; }
  const Clock& clock() const { return clock_; }
  StreamConnector& network() const { return network_; }
  Random& random() const { return random_; }

  event_base* libevent_base() const { return base_; }
  TimerWheel& timer_wheel() { return *timer_wheel_; }

  // Enables batching of the small sends of each loop iteration; see BatchedSend.
  void enable_send_batching();
  // Returns the loop's batch of pending sends, or nullptr if send batching is disabled.
  SendBatch* pending_send_batch() const { return send_batch_.get(); }
  // Bodies of at least this size are sent with sendfile(); smaller bodies are copied. See
  // measure_sendfile_threshold().
  static constexpr std::size_t kMinFileBytes = 16 * 1024;
  void set_min_sendfile_bytes(std::size_t bytes) { min_sendfile_bytes_ = bytes; }
  std::size_t min_sendfile_bytes() const { return min_sendfile_bytes_; }

  // Reads the clock unless it was already read in this loop iteration. Used by lib/net code that libevent
  // calls directly.
  void ensure_time_is_fresh() {
    if (!time_is_fresh_) update_cached_time();
  }
  // Runs the scheduled DeferredCall callbacks now instead of after all I/O events. An I/O handler that
  // produces many large responses uses this to send them while they are still in the CPU cache. Call only
  // from on_fd_ready(). The callbacks must not destroy the object that owns that handler.
  void run_deferred_calls();
  // Sets the function that runs after the callback that has exhausted this thread's AllocationMeter.
  void set_allocation_handler(std::function<void()> handler) { allocation_handler_ = std::move(handler); }
  void check_allocations() {
    if (AllocationMeter::is_handler_due() && allocation_handler_) [[unlikely]]
      allocation_handler_();
  }
  // Size of the scratch buffer, which any code on this loop may use within one call, never across calls.
  static constexpr std::size_t kScratchBytes = 16384;
  char* scratch_buffer() { return scratch_buffer_.get(); }

 private:
  friend class DeferredCall;
  friend class Timer;
  EventLoop(const Clock& clock, StreamConnector& network, Random& random);
  Result<void> init_base_and_wakeup_fds();
  void run_iteration(bool may_wait);
  void run_timers_and_callbacks();
  bool has_deferred_work() const;  // true if this thread has queued callbacks or sends; ignores posted work
  bool has_posted_work() const EXCLUDES(posted_mutex_);
  void update_cached_time();
  void run_end_of_iteration();
  void on_post_wakeup() EXCLUDES(posted_mutex_);
  void run_posted_callbacks();
  void set_wake_timer();
  void on_wake_timer();
  // Returns the time from which timer delays are measured: the cached time during a loop iteration, otherwise
  // the clock's time.
  std::int64_t timer_start_time_ms() const { return time_is_fresh_ ? now_ms_ : clock_.mono_ms(); }

  const Clock& clock_;
  StreamConnector& network_;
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
  std::int64_t wake_ms_ = 0;  // time at which the timerfd fires; 0 if it is not armed
  std::unique_ptr<TimerWheel> timer_wheel_;
  std::unique_ptr<SendBatch> send_batch_;
  std::size_t min_sendfile_bytes_ = kMinFileBytes;
  std::unique_ptr<char[]> scratch_buffer_;
  IntrusiveListNode deferred_calls_;  // sentinel of the circular list of deferred callbacks
  std::vector<std::function<void()>> end_of_iteration_;
  std::vector<std::function<void()>> end_of_iteration_running_;
  std::atomic<bool> stopping_{false};
  // Guards the work that other threads have posted. Held while one item is pushed or the list is swapped.
  mutable Mutex posted_mutex_;
  std::vector<std::function<void()>> posted_ GUARDED_BY(posted_mutex_);
  std::vector<std::function<void()>> posted_running_;
  std::function<void()> allocation_handler_;
};

// A one-shot timer on an event loop. Destroying the timer cancels it. `on_fire` may destroy or re-arm the
// timer.
//
// The resolution is 10 ms. The delay counts from the loop's cached time at arm(), and the timer never fires
// before it has passed.
//
// Postponing or cancelling an armed timer is cheap: it only updates the deadline field, which the timer wheel
// rechecks at the old deadline.
class Timer {
 public:
  Timer(EventLoop& loop, std::function<void()> on_fire);
  ~Timer();
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;
  void arm(std::int64_t delay_ms);
  void cancel() { deadline_ms_ = 0; }
  bool is_armed() const { return deadline_ms_ != 0; }

 private:
  friend class TimerWheel;
  EventLoop& loop_;
  std::function<void()> on_fire_;
  std::int64_t deadline_ms_ = 0;
  std::int64_t slot_tick_ = 0;  // tick of the timer wheel slot that holds this timer; 0 if not in the wheel
  Timer* prev_ = nullptr;
  Timer* next_ = nullptr;
};

// Receives the readiness events of a file descriptor.
class FdHandler {
 public:
  // Called when the descriptor is ready. May destroy the FdWatch.
  virtual void on_fd_ready(bool readable, bool writable) = 0;

 protected:
  ~FdHandler() = default;
};

// Watches a file descriptor on a loop. Readiness is level-triggered and persistent. Requesting an event that
// is already watched makes no system call. Read interest is removed lazily, only when unwanted data arrives,
// so a pause between two reads is also free. Does not own the descriptor; destroy the watch before closing
// it.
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
  // True if registered with the kernel for reads; may stay true while `want_read_` is false.
  bool watching_read_ = false;
  bool watching_write_ = false;
};

}  // namespace meridian
