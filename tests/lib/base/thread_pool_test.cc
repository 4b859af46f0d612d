#include "lib/base/thread_pool.h"

#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <string>

namespace meridian {
namespace {

// A job that blocks its thread until it is released.
class BlockedPoolJob {
 public:
  std::function<void()> function() {
    return [this] {
      started_.set_value();
      is_released_.wait();
    };
  }
  void wait_until_started() { has_started_.wait(); }
  void release() { released_.set_value(); }

 private:
  std::promise<void> started_;
  std::promise<void> released_;
  std::future<void> has_started_ = started_.get_future();
  std::future<void> is_released_ = released_.get_future();
};

TEST(ThreadPoolTest, RunsJobsInOrderWithUrgentJobsFirst) {
  std::string order;
  {
    ThreadPool pool("test", {.drains_on_stop = true});
    pool.submit({[&] { order += 'a'; }});
    pool.submit({[&] { order += 'b'; }});
    pool.submit({.run = [&] { order += 'c'; }, .is_urgent = true});
    pool.resize(1);
  }
  EXPECT_EQ(order, "cab");
}

TEST(ThreadPoolTest, OwnersTakeTurns) {
  std::string order;
  {
    ThreadPool pool("test", {.drains_on_stop = true});
    for (const char job : std::string("abcdAB1"))
      pool.submit({.run = [&order, job] { order += job; }, .owner = static_cast<std::uint32_t>(job / 32)});
    pool.resize(1);
  }
  EXPECT_EQ(order, "aA1bBcd");
}

TEST(ThreadPoolTest, FullQueueRejectsJobsAndDoesNotCountRunningJobs) {
  BlockedPoolJob blocked;
  ThreadPool pool("test", {.threads = 1, .max_queued = 1});
  EXPECT_TRUE(pool.submit({blocked.function()}));
  blocked.wait_until_started();
  EXPECT_TRUE(pool.submit({[] {}}));
  EXPECT_FALSE(pool.submit({[] { ADD_FAILURE(); }}));
  EXPECT_EQ(pool.rejected_jobs(), 1U);
  blocked.release();
}

TEST(ThreadPoolTest, StopDiscardsQueuedJobsUnlessThePoolDrains) {
  for (const bool drains : {false, true}) {
    BlockedPoolJob blocked;
    bool has_run = false;
    {
      ThreadPool pool("test", {.threads = 1, .drains_on_stop = drains});
      pool.submit({blocked.function()});
      pool.submit({[&] { has_run = true; }});
      blocked.wait_until_started();
      pool.request_stop();
      blocked.release();
    }
    EXPECT_EQ(has_run, drains);
  }
}

TEST(ThreadPoolTest, JobWaitsForItsKeyWhileOtherJobsOvertakeIt) {
  BlockedPoolJob first;
  BlockedPoolJob other;
  std::atomic<bool> has_run = false;
  {
    ThreadPool pool("test", {.threads = 2, .drains_on_stop = true});
    pool.submit({.run = first.function(), .exclusion_key = "a"});
    pool.submit({.run = [&] { has_run = true; }, .exclusion_key = "a"});
    pool.submit({.run = other.function(), .exclusion_key = "b"});
    other.wait_until_started();
    EXPECT_FALSE(has_run);
    other.release();
    first.release();
  }
  EXPECT_TRUE(has_run);
}

TEST(ThreadPoolTest, ShrunkPoolRunsFewerJobsAtOnce) {
  std::atomic<int> running = 0;
  std::atomic<int> ran_alone = 0;
  {
    ThreadPool pool("test", {.threads = 4, .drains_on_stop = true});
    pool.resize(1);
    EXPECT_EQ(pool.size(), 1U);
    for (int i = 0; i < 100; ++i) {
      pool.submit({[&] {
        if (++running == 1) ++ran_alone;
        std::this_thread::yield();
        --running;
      }});
    }
  }
  EXPECT_EQ(ran_alone, 100);
}

TEST(ThreadPoolTest, GrownPoolStartsWaitingJobs) {
  BlockedPoolJob first;
  BlockedPoolJob second;
  ThreadPool pool("test", {.threads = 2});
  pool.resize(1);
  pool.submit({first.function()});
  pool.submit({second.function()});
  first.wait_until_started();
  pool.resize(2);
  second.wait_until_started();
  first.release();
  second.release();
}

}  // namespace
}  // namespace meridian
