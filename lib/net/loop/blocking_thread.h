#pragma once

#include <memory>
#include <utility>

#include "lib/base/cancellation.h"
#include "lib/base/thread_pool.h"
#include "lib/net/loop/event_loop.h"

namespace meridian {

// A thread that runs blocking jobs in order for one event loop and posts each result back to it. Owned by an
// object on that loop. The destructor finishes the queued jobs and drops undelivered results.
class BlockingThread {
 public:
  BlockingThread(const char* name, EventLoop& loop)
      : loop_(loop), pool_(name, {.threads = 1, .drains_on_stop = true}) {}
  ~BlockingThread() { cancellation_.cancel(); }
  BlockingThread(const BlockingThread&) = delete;
  BlockingThread& operator=(const BlockingThread&) = delete;

  // Runs `work` on the thread, then calls `done` with its result on the event loop. The thread never
  // copies or destroys `done`, which may therefore own objects of the loop.
  template <class Work, class Done>
  void submit_job(Work work, Done done) {
    // Moving a lambda copies its const captures, so the thread moves only a pointer to it.
    pool_.submit(
        {[this, work = std::move(work), done = std::make_shared<const Done>(std::move(done))]() mutable {
          auto result = std::make_shared<decltype(work())>(work());
          loop_.post([token = cancellation_.token(), result = std::move(result), done = std::move(done)] {
            if (!token.is_cancelled()) (*done)(std::move(*result));
          });
        }});
  }

 private:
  EventLoop& loop_;
  CancellationSource cancellation_;
  ThreadPool pool_;
};

}  // namespace meridian
