#include <gtest/gtest.h>

#include "edge/encodings/encoder_pool.h"
#include "edge/telemetry/access_log.h"

namespace meridian::edge {
namespace {

TEST(WorkerBudgets, EncodersAndDecodersAreCountedAcrossWorkers) {
  constexpr coding::Coding kCoding = coding::Coding::kZstd;
  const auto loop = *EventLoop::create();
  const auto budget = std::make_shared<StreamCoderBudget>();
  EncoderPool first(*loop, budget, 2);
  EncoderPool second(*loop, budget, 2);
  EncoderPool::Encoder encoder = first.acquire(kCoding, 1);
  EncoderPool::Decoder decoder = first.create_decoder(kCoding, 1);
  ASSERT_TRUE(encoder && decoder);
  EXPECT_FALSE(second.acquire(kCoding, 1));
  const EncoderPool::Decoder next = second.create_decoder(kCoding, 1);
  loop->run_once();
  EXPECT_TRUE(next->is_waiting());
  first.release(kCoding, std::move(encoder));
  decoder.reset();
  EXPECT_TRUE(second.acquire(kCoding, 1));
  loop->run_once();
  EXPECT_FALSE(next->is_waiting());
}

TEST(WorkerBudgets, DecoderOfAnotherSiteOvertakesTheQueue) {
  const auto loop = *EventLoop::create();
  EncoderPool pool(*loop, std::make_shared<StreamCoderBudget>(), 1);
  const auto noisy = std::make_shared<HeldCount>(0);
  std::vector<EncoderPool::Decoder> decoders(5);
  for (EncoderPool::Decoder& decoder : decoders)
    decoder = pool.create_decoder(coding::Coding::kZstd, 4, noisy);
  EXPECT_FALSE(decoders[3]->is_waiting());
  EXPECT_TRUE(decoders[4]->is_waiting());
  EXPECT_FALSE(pool.create_decoder(coding::Coding::kZstd, 4, std::make_shared<HeldCount>(0))->is_waiting());
}

TEST(WorkerBudgets, TheAccessLogHoldsABatchOfEveryWorker) {
  const config::AccessLogConfig settings;
  for (const std::size_t workers : {1U, 32U, 128U}) {
    const std::size_t batch_bytes = AccessLog::open(settings, "", "", workers).value()->batch_bytes();
    EXPECT_LT(batch_bytes * workers, settings.buffer_bytes);
    EXPECT_GE(batch_bytes, 4096U);
  }
}

}  // namespace
}  // namespace meridian::edge
