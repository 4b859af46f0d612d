#include "control-plane/steering/brief_outage.h"

#include <gtest/gtest.h>

#include "control-plane/steering/next_map.h"

namespace meridian::control::steering {
namespace {

using RegionEdges = BriefOutageTracker::Edges;

struct Outage {
  std::int64_t duration_ms = 0;
  RegionEdges during, after;
  std::uint64_t relapses = 0;
  double request_rate = 0;
};

// The first region fails. Its verdict may end before the fault of its address, and the other region may have
// had a ramp long ago.
bool returns_at_once(const Outage& outage, bool is_address_late, bool had_other_ramp) {
  SteeringSnapshot now;
  now.now_ms = 1'000'000;
  for (const auto& [name, ip] : {std::pair("eu", "192.0.2.1"), std::pair("us", "192.0.2.2")}) {
    now.regions.emplace_back().name = name;
    now.regions.back().addresses = {*SocketAddress::from_ip(ip, 0)};
  }
  const SteeringMap first = compute_next_steering_map({}, now);
  SteeringMap before = first;
  if (had_other_ramp) {
    for (const RegionHealthState state : {RegionHealthState::kDead, RegionHealthState::kUp}) {
      now.regions[1].health = state;
      before = compute_next_steering_map(before, now);
    }
    before = compute_converged_map(before, now);
  }
  BriefOutageTracker tracker;
  auto map = std::make_shared<const SteeringMap>(before);
  const auto step = [&](RegionEdges edges) {
    const auto from =
        tracker.choose_previous_map(map, now, [&](const auto&) { return edges; }, outage.request_rate);
    map = std::make_shared<const SteeringMap>(compute_next_steering_map(*from, now));
  };
  Region& region = now.regions[0];
  region.health = RegionHealthState::kDead;
  region.relapses = outage.relapses;
  step(outage.during);
  now.now_ms += outage.duration_ms;
  region.health = RegionHealthState::kUp;
  if (is_address_late) {
    region.faults = {{"192.0.2.1", "", wire::AddressFaultState::kFailing, "no answer (port 443)"}};
    step(outage.after);
    region.faults.clear();
  }
  step(outage.after);
  return map->has_same_routing(before) || map->has_same_routing(first);
}

TEST(BriefOutage, OnlyARestartOrAFirstStartSkipsTheRamp) {
  using enum BriefOutageTracker::Edges;
  for (const bool is_address_late : {false, true}) {
    for (const bool had_other_ramp : {false, true}) {
      SCOPED_TRACE(testing::Message() << is_address_late << had_other_ramp);
      const auto skips_ramp = [&](const Outage& outage) {
        return returns_at_once(outage, is_address_late, had_other_ramp);
      };
      EXPECT_TRUE(skips_ramp({6000, kOther, kJustStarted}));
      EXPECT_TRUE(skips_ramp({600'000, kNone, kJustStarted}));
      EXPECT_FALSE(skips_ramp({600'000, kNone, kJustStarted, 0, 1000}));
      EXPECT_FALSE(skips_ramp({6000, kOther, kOther}));
      EXPECT_FALSE(skips_ramp({6000, kUnheard, kJustStarted}));
      EXPECT_FALSE(skips_ramp({60'000, kOther, kJustStarted}));
      EXPECT_FALSE(skips_ramp({6000, kOther, kJustStarted, 1}));
    }
  }
}

}  // namespace
}  // namespace meridian::control::steering
