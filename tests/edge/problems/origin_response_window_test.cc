#include "edge/problems/origin_response_window.h"

#include <gtest/gtest.h>

namespace meridian::edge {
namespace {

TEST(OriginResponseWindow, AbandonedRequestsAloneKeepNoFaultThroughALongPause) {
  for (const bool has_timeouts : {false, true}) {
    OriginResponseWindow window;
    std::int64_t now_ms = 0;
    for (; now_ms < 10'000; now_ms += 1000)
      window.add({.unanswered = has_timeouts ? 1U : 0U, .abandoned = 1}, now_ms);
    ASSERT_TRUE(window.fault());
    window.add({}, now_ms + OriginResponseWindow::kIdleMs);
    EXPECT_EQ(window.fault().has_value(), has_timeouts);
  }
}

}  // namespace
}  // namespace meridian::edge
