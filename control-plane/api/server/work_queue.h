#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <type_traits>
#include <utility>

#include "lib/base/cancellation.h"
#include "lib/net/loop/blocking_thread.h"

namespace meridian::control {

// Runs long jobs for API requests one at a time in FIFO order, so that the event loop and the store stay
// responsive for reports and leases. Tenants (tenant_share.h) take turns. Skips jobs whose caller has left.
// Used on one event loop. Destroying the queue drops all jobs without calling their callbacks.
class WorkQueue {
 public:
  // Called before a job starts. Returns true if a caller still waits for the result.
  using IsWanted = std::function<bool()>;
  template <class Result>
  using Done = std::function<void(Result)>;

  // `max_waiting` is the maximum number of queued jobs, excluding the running job.
  explicit WorkQueue(std::size_t max_waiting) : max_waiting_(max_waiting) {}
  ~WorkQueue() { cancellation_.cancel(); }
  WorkQueue(const WorkQueue&) = delete;
  WorkQueue& operator=(const WorkQueue&) = delete;

  // Queues a job. Returns false, and calls neither `begin` nor `done`, if the queue is full. Otherwise:
  // 1. When the job's turn comes, the queue calls `begin(finish)`.
  // 2. The job must call `finish(result)` exactly once, on the event loop.
  // 3. The queue starts the next job, and then calls `done(result)`.
  template <class Result>
  [[nodiscard]] bool submit(IsWanted is_wanted, std::function<void(Done<Result>)> begin, Done<Result> done,
                            std::string tenant = {}) {
    return push({std::move(tenant), std::move(is_wanted),
                 [this, begin = std::move(begin), done = std::move(done)]() mutable {
                   begin([this, token = cancellation_.token(), done = std::move(done)](Result result) {
                     if (token.is_cancelled()) return;
                     finish_job();
                     done(std::move(result));
                   });
                 }});
  }

  // Like submit(), but runs `work` on `thread`, or on the event loop if that is nullptr. The thread outlives
  // the queue, so `work` must own the data that it reads.
  template <class Work, class Then>
  [[nodiscard]] bool submit_to_thread(BlockingThread* thread, IsWanted is_wanted, Work work, Then done,
                                      std::string tenant = {}) {
    using Result = std::invoke_result_t<Work&>;
    return submit<Result>(
        std::move(is_wanted),
        [thread, work = std::move(work)](Done<Result> finish) mutable {
          if (thread == nullptr) return finish(work());
          thread->submit_job(std::move(work), std::move(finish));
        },
        std::move(done), std::move(tenant));
  }

  // Returns the number of jobs rejected because the queue was full.
  std::uint64_t rejected_count() const { return rejected_count_; }

 private:
  struct Job {
    std::string tenant;
    IsWanted is_wanted;
    std::function<void()> begin;
  };
  bool push(Job job);
  void start_next_job();
  void finish_job();

  const std::size_t max_waiting_;
  std::list<Job> waiting_;
  bool is_busy_ = false;
  std::uint64_t rejected_count_ = 0;
  CancellationSource cancellation_;
};

}  // namespace meridian::control
