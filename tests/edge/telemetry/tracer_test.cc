#include "edge/telemetry/tracer.h"

#include <gtest/gtest.h>

#include "edge/telemetry/request_log_formatter.h"

namespace meridian::edge {
namespace {

class TracerTest : public testing::Test {
 protected:
  TracerTest() : loop_(std::move(*EventLoop::create())) {
    config_.tracing.emplace();
    config_.tracing->endpoint = "http://127.0.0.1:1";
  }
  TraceExporter& start(double ratio, unsigned budget = 0) {
    config_.tracing->ratio = ratio;
    config_.tracing->budget = budget;
    tracing_ = TraceExporter::start(config_, records_, "1.2.3", {}).value();
    return *tracing_;
  }
  int drawn(double ratio, int of) {
    Tracer tracer(start(ratio), *loop_);
    int count = 0;
    for (int i = 0; i < of; ++i) count += tracer.should_sample() ? 1 : 0;
    return count;
  }

  config::EdgeConfig config_;
  const RequestLogFormatter records_{"edge-1", "eu", {}};
  std::unique_ptr<EventLoop> loop_;
  std::unique_ptr<TraceExporter> tracing_;
};

// Ten standard deviations on either side.
TEST_F(TracerTest, ChoosesAsManyAsItIsTo) {
  EXPECT_EQ(drawn(0, 1000), 0);
  EXPECT_EQ(drawn(1, 1000), 1000);
  EXPECT_NEAR(drawn(0.001, 1'000'000), 1000, 320);
  EXPECT_NEAR(drawn(0.5, 100'000), 50'000, 1600);
}

TEST_F(TracerTest, TheBudgetIsForEachSecond) {
  TraceExporter& tracing = start(0, 3);
  for (const std::int64_t second_ms : {0, 1000, 5000}) {
    int taken = 0;
    for (int i = 0; i < 10; ++i) taken += tracing.try_consume_trace_budget(second_ms + 99 * i) ? 1 : 0;
    EXPECT_EQ(taken, 3);
  }
  EXPECT_FALSE(start(0, 0).try_consume_trace_budget(0));
}

TEST_F(TracerTest, AnEndpointThatIsNoServerIsRefused) {
  config_.tracing->endpoint = "http://a:99999";
  EXPECT_FALSE(TraceExporter::start(config_, records_, "1", {}));
}

}  // namespace
}  // namespace meridian::edge
