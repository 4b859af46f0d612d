#include "control-plane/api/server/work_queue.h"

#include <atomic>

#include "tests/control-plane/store/store_test.h"

namespace meridian::control {
namespace {

// Work that counts how often it is there once more.
class Counted {
 public:
  explicit Counted(std::atomic<int>& copies) : copies_(&copies) {}
  Counted(const Counted& other) : copies_(other.copies_) { ++*copies_; }
  Counted(Counted&&) noexcept = default;
  ~Counted() = default;
  Counted& operator=(const Counted&) = delete;
  Counted& operator=(Counted&&) = delete;
  int operator()() const { return 7; }

 private:
  std::atomic<int>* copies_;
};

using WorkQueueTest = LoopTest;

// What waits may hold a document of megabytes.
TEST_F(WorkQueueTest, WhatWaitsIsThereOnce) {
  BlockingThread thread("test", *loop_);
  std::atomic<int> copies = 0;
  int done = 0;
  WorkQueue work(8);
  for (int i = 0; i < 3; ++i) {
    EXPECT_TRUE(work.submit_to_thread(
        &thread, [] { return true; }, Counted(copies),
        [&](int result) {
          EXPECT_EQ(result, 7);
          ++done;
        }));
  }
  turn_until([&] { return done == 3; });
  EXPECT_EQ(copies, 0);
}

TEST_F(WorkQueueTest, TenantsLeavePlacesAndTakeTurns) {
  BlockingThread thread("test", *loop_);
  WorkQueue work(8);
  std::string accepted, finished;
  for (const char caller : std::string_view("-aaaaaabbbccd--")) {
    if (work.submit_to_thread(
            &thread, [] { return true; }, [caller] { return caller; }, [&](char done) { finished += done; },
            std::string(caller == '-' ? 0 : 1, caller)))
      accepted += caller;
  }
  EXPECT_EQ(accepted, "-aaaabbc-");
  turn_until([&] { return finished.size() == accepted.size(); });
  EXPECT_EQ(finished, "-abc-abaa");
}

}  // namespace
}  // namespace meridian::control
