#include "origin/upstream/health/target_packet_loss.h"

#include <gtest/gtest.h>

namespace meridian::upstream {
namespace {

TEST(TargetPacketLoss, SlowRequestsCauseFewProbesAndNoneBetweenQuickTransfers) {
  for (const bool has_quick_transfers : {false, true}) {
    TargetPacketLoss target;
    int probes = 0;
    for (std::int64_t now_ms = 0; now_ms < 600'000; now_ms += 100) {
      if (has_quick_transfers && now_ms % 300 == 0) target.record_quick_transfer();
      probes += target.record_slow_attempt(now_ms) ? 1 : 0;
      target.release_probe_claim();
    }
    EXPECT_EQ(probes, has_quick_transfers ? 0 : 11);
  }
}

}  // namespace
}  // namespace meridian::upstream
