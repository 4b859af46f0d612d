#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <thread>
#include <utility>

#include "lib/base/mutex.h"
#include "lib/net/event_loop.h"

namespace meridian {

// A thread that runs blocking jobs in order for one event loop and posts each result back to it. Owned by an
// object on that loop. The destructor finishes the queued jobs and drops undelivered results.
class BlockingThread {
 public:
  explicit BlockingThread(EventLoop& loop);
  ~BlockingThread();
  BlockingThread(const BlockingThread&) = delete;
  BlockingThread& operator=(const BlockingThread&) = delete;

  // Runs `work` on the thread, then calls `done` with its result on the event loop.
  template <class Work, class Done>
  void submit_job(Work work, Done done) {
    enqueue_job([this, work = std::move(work), done = std::move(done)]() mutable {
      auto result = std::make_shared<decltype(work())>(work());
      loop_.post([here = is_alive_, result = std::move(result), done = std::move(done)] {
        if (*here) done(std::move(*result));
      });
    });
  }

 private:
  void enqueue_job(std::function<void()> job);
  void run();

  EventLoop& loop_;
  // False after destruction; accessed only on the event loop.
  std::shared_ptr<bool> is_alive_ = std::make_shared<bool>(true);
  // Guards the job queue. Held to push or pop a job, never while a job runs.
  Mutex mutex_;
  CondVar changed_;
  std::deque<std::function<void()>> jobs_ GUARDED_BY(mutex_);
  bool ending_ GUARDED_BY(mutex_) = false;
  std::thread thread_;
};

}  // namespace meridian
