#include "origin/upstream/health/target_packet_loss.h"

#include <gtest/gtest.h>

#include "origin/upstream/per_worker_upstream_state.h"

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

TEST(TargetPacketLoss, ALossyPrimaryServesOnlyAfterTheBackupHasFailed) {
  UpstreamGroupOptions options;
  options.targets.resize(2);
  options.targets[0].url = "http://127.0.0.1:1";
  options.targets[1].url = "http://127.0.0.1:2";
  options.targets[1].backup = true;
  const auto loop = EventLoop::create().value();
  const auto resolver = Resolver::create(*loop, {});
  PerWorkerUpstreamState group(*loop, *resolver, make_shared_group(options, nullptr).value(), nullptr);
  group.shared_group().target(0).packet_loss().set_lossy(true);
  const TargetChoice none{2, CircuitBreaker::Admission::kRefused};
  EXPECT_EQ(group.choose_target({}, {}).value_or(none).target, 1U);
  EXPECT_EQ(group.choose_target({}, {1}).value_or(none).target, 0U);
}

}  // namespace
}  // namespace meridian::upstream
