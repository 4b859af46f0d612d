#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <type_traits>
#include <utility>

#include "lib/net/blocking_thread.h"

namespace meridian::control {

// Long work that requests ask for: one piece at a time, in turn, so that the loop and the store have time for
// reports and leases meanwhile. Work that nobody waits for any more is not begun. On one loop; destroying the
// queue ends all without an answer.
class WorkQueue {
 public:
  // Called when it is the turn of a piece of work. Returns whether a caller still waits for the result.
  using IsWanted = std::function<bool()>;
  template <class Result>
  using Done = std::function<void(Result)>;

  // `most_waiting`: beside the piece that is under way.
  explicit WorkQueue(std::size_t max_waiting) : max_waiting_(max_waiting) {}
  ~WorkQueue() { *alive_ = false; }
  WorkQueue(const WorkQueue&) = delete;
  WorkQueue& operator=(const WorkQueue&) = delete;

  // Calls `begin` when its turn comes, with a function that takes the result, on the loop and once. The next
  // piece begins then, and `done` gets the result. False: too many wait, and neither is called.
  template <class Result>
  [[nodiscard]] bool submit(IsWanted is_wanted, std::function<void(Done<Result>)> begin, Done<Result> done) {
    return push({std::move(is_wanted), [this, begin = std::move(begin), done = std::move(done)]() mutable {
                   begin([this, here = alive_, done = std::move(done)](Result result) {
                     if (!*here) return;
                     finish_job();
                     done(std::move(result));
                   });
                 }});
  }

  // The same for a computation on a thread, which outlives the queue; nullptr: on the loop. `work` may run
  // after everything else is destroyed, so it must own the data that it reads.
  template <class Work, class Then>
  [[nodiscard]] bool submit_to_thread(BlockingThread* thread, IsWanted is_wanted, Work work, Then done) {
    using Result = std::invoke_result_t<Work&>;
    return submit<Result>(
        std::move(is_wanted),
        [thread, work = std::move(work)](Done<Result> finish) mutable {
          if (thread == nullptr) return finish(work());
          thread->submit_job(std::move(work), std::move(finish));
        },
        std::move(done));
  }

  // How often work was refused because the queue was full.
  std::uint64_t rejected_count() const { return rejected_count_; }

 private:
  struct Job {
    IsWanted is_wanted;
    std::function<void()> begin;
  };
  bool push(Job job);
  void start_next();
  void finish_job();

  const std::size_t max_waiting_;
  std::deque<Job> waiting_;
  bool is_busy_ = false;
  std::uint64_t rejected_count_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace meridian::control
