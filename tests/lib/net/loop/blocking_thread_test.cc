#include "lib/net/loop/blocking_thread.h"

#include <gtest/gtest.h>

#include <thread>

namespace meridian {
namespace {

struct BoundToThread {
  BoundToThread() = default;
  BoundToThread(const BoundToThread&) = default;
  BoundToThread& operator=(const BoundToThread&) = delete;
  ~BoundToThread() { EXPECT_EQ(std::this_thread::get_id(), owner); }
  std::thread::id owner = std::this_thread::get_id();
};

TEST(BlockingThreadTest, CapturesOfTheCallbackAreDestroyedOnlyOnTheLoop) {
  const auto loop = EventLoop::create();
  ASSERT_TRUE(loop);
  BlockingThread thread("test", **loop);
  int result = 0;
  thread.submit_job([] { return 7; },
                    [&, bound = BoundToThread()](int value) {
                      EXPECT_EQ(std::this_thread::get_id(), bound.owner);
                      result = value;
                      (*loop)->stop();
                    });
  while (result == 0) (*loop)->run();
  EXPECT_EQ(result, 7);
}

}  // namespace
}  // namespace meridian
