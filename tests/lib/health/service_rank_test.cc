#include "lib/health/service_rank.h"

#include <gtest/gtest.h>

#include <vector>

#include "lib/health/address_summary.h"
#include "lib/health/fault_reasons.h"

namespace meridian::health {
namespace {

// Three addresses have two ports each. A port is open, was never open, or has been closed.
TEST(ServiceRank, FollowsTheOpenPortsInEveryCombination) {
  for (int combination = 0; combination < 729; ++combination) {
    std::vector<ProbeState> ports(6, ProbeState(HealthCheckRules()));
    RegionProbeResults results{"eu", {}};
    int open[3] = {}, rest = combination;
    for (std::size_t port = 0; port < ports.size(); ++port, rest /= 3) {
      for (int i = 0; i < 20; ++i) ports[port].record_probe({i < 10 * (rest % 3) ? 200 : 0});
      if (rest % 3 == 2) ++open[port / 2];
      results.addresses.push_back({std::to_string(port / 2), &ports[port], false, true});
    }
    const auto seen =
        summarize_region_probes(results, AddressFamily::kNone, {}).value_or(wire::HealthObservation());
    const auto faults = seen.faults.value_or(std::vector<wire::AddressFault>());
    constexpr ServiceRank kByOpenPorts[] = {ServiceRank::kDead, ServiceRank::kFailing, ServiceRank::kServing};
    for (std::size_t address = 0; address < 3; ++address)
      ASSERT_EQ(rank_address(seen.state, faults, std::to_string(address), "shop"),
                kByOpenPorts[open[address]])
          << combination;
  }
}

TEST(ServiceRank, ADeathIsPlannedOnlyIfAllAddressesHaveAnnouncedTheirStop) {
  ProbeState closed{HealthCheckRules()};
  for (int i = 0; i < 20; ++i) closed.record_probe({i < 10 ? 200 : 0, 1, "Connection refused"});
  for (unsigned stopping = 0; stopping < 8; ++stopping) {
    RegionProbeResults results{"eu", {}};
    for (unsigned address = 0; address < 3; ++address)
      results.addresses.emplace_back(std::to_string(address), &closed).is_stopping =
          (stopping >> address & 1) != 0;
    const auto seen =
        summarize_region_probes(results, AddressFamily::kNone, {}).value_or(wire::HealthObservation());
    EXPECT_TRUE(is_no_answer_reason(seen.why) && is_refusal_reason(seen.why)) << seen.why;
    EXPECT_EQ(is_planned({"eu", seen.state, {}, 0, {{"us", seen.state, "us-1: " + seen.why}}}),
              stopping == 7);
  }
}

TEST(ServiceRank, AVerdictKeepsTheWorstFaultOfAnAddressInAnyOrder) {
  using enum wire::AddressFaultState;
  const std::vector<wire::AddressFault> by_rank = {
      {"a", "", kDraining}, {"a", "", kFailing, "", 80}, {"a", "", kFailing}, {"a", "", kDead}};
  const wire::AddressFault of_site{"a", "shop", kFailing};
  for (std::size_t pair = 0; pair < 16; ++pair) {
    std::vector faults = {by_rank[pair / 4], of_site, by_rank[pair % 4]};
    keep_worst_faults(faults);
    EXPECT_EQ(faults, (std::vector{by_rank[std::max(pair / 4, pair % 4)], of_site})) << pair;
  }
}

TEST(ServiceRank, AnyFaultOfTheCleartextPortAloneRanksAboveErrorsOfTheSite) {
  using enum wire::AddressFaultState;
  const auto rank = [](const wire::AddressFault& fault) {
    return rank_address(wire::RegionHealthState::kUp, {&fault, 1}, "a", "shop");
  };
  for (const wire::AddressFaultState state : {kFailing, kDead}) {
    EXPECT_LT(rank({"a", "", state, "", kCleartextPort}), rank({"a", "", kFailing}));
    EXPECT_LT(rank({"a", "", state, "", kCleartextPort}), rank({"a", "shop", kFailing}));
  }
}

TEST(RegionPaths, APortIsSuspectOnlyIfItHasAnsweredAndNoAddressIsSteady) {
  ProbeState open{HealthCheckRules()}, closed = open, never_open = open;
  for (int i = 0; i < 20; ++i) {
    open.record_probe({200});
    closed.record_probe({i < 10 ? 200 : 0});
    never_open.record_probe({0});
  }
  const auto port = [](const char* host, std::uint16_t number, const ProbeState& probes) {
    return AddressProbeResults{.host = host, .probes = &probes, .is_required = true, .port = number};
  };
  RegionProbeResults results{"eu",
                             {port("a", 80, open), port("a", 443, closed), port("a", 8443, never_open)}};
  const std::vector<wire::PortPaths> expected = {{443, {wire::PathState::kFailing}},
                                                 {8443, {wire::PathState::kUnknown}}};
  EXPECT_EQ(summarize_paths(results, AddressFamily::kNone).worse_ports, expected);
  results.addresses.push_back(port("b", 81, open));
  EXPECT_TRUE(summarize_paths(results, AddressFamily::kNone).worse_ports.empty());
}

}  // namespace
}  // namespace meridian::health
