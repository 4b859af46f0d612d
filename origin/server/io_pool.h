#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <thread>
#include <vector>

#include "lib/base/mutex.h"
#include "lib/net/event_loop.h"

namespace meridian::origin {

// Thread pool for blocking disk I/O, shared by all workers. Owned by the program and destroyed after the
// workers' event loops have stopped. The queue is bounded; the caller responds with 503 if a job is rejected.
class IoPool {
 public:
  IoPool(unsigned threads, std::size_t queue_limit);
  ~IoPool();  // waits for running jobs and discards queued jobs
  IoPool(const IoPool&) = delete;
  IoPool& operator=(const IoPool&) = delete;

  // Queues `work` for a pool thread. Returns false if the queue is full. Thread-safe.
  [[nodiscard]] bool submit(std::function<void()> work) EXCLUDES(mutex_);
  std::size_t queued_jobs() const EXCLUDES(mutex_);
  std::uint64_t rejected_jobs() const { return rejected_jobs_.load(std::memory_order_relaxed); }

 private:
  void run() EXCLUDES(mutex_);

  const std::size_t queue_limit_;
  // Guards the job queue. Held while a job is pushed or popped.
  mutable Mutex mutex_;
  CondVar wake_;
  std::deque<std::function<void()>> queue_ GUARDED_BY(mutex_);
  bool stopping_ GUARDED_BY(mutex_) = false;
  std::atomic<std::uint64_t> rejected_jobs_{0};
  std::vector<std::thread> threads_;
};

// Runs `work` on the pool and passes its result to `done` on `loop`, unless `alive` has expired. `work` must
// capture everything by value. Returns false, and runs neither, if the queue is full.
template <class Work, class Done>
[[nodiscard]] bool run_on_pool(IoPool& pool, EventLoop& loop, std::weak_ptr<void> alive, Work work,
                               Done done) {
  return pool.submit(
      [&loop, alive = std::move(alive), work = std::move(work), done = std::move(done)]() mutable {
        // Use a shared_ptr, because posted callbacks must be copyable and the result may own a file
        // descriptor.
        auto result = std::make_shared<decltype(work())>(work());
        loop.post([alive = std::move(alive), done = std::move(done), result = std::move(result)]() mutable {
          if (!alive.expired()) done(std::move(*result));
        });
      });
}

}  // namespace meridian::origin
