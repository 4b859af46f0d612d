#include "lib/verdicts/unproven_addresses.h"

#include <gtest/gtest.h>

#include <climits>

#include "lib/health/service_rank.h"

namespace meridian::verdicts {
namespace {

bool ranks_as_serving(const UnprovenAddresses& unproven, const std::string& address) {
  std::vector<wire::RegionHealthVerdict> verdicts;
  unproven.add_faults(verdicts);
  return verdicts.empty() || health::rank_address(verdicts[0].state, verdicts[0].faults, address, "") ==
                                 health::ServiceRank::kServing;
}

enum class Finding { kNone, kAbstains, kOtherAddresses, kPortFails, kDead, kPasses };

ObserverReport report_with(Finding finding) {
  wire::HealthObservation seen{finding == Finding::kNone ? "us" : "eu", wire::RegionHealthState::kUp, "",
                               std::vector<wire::AddressFault>()};
  seen.probed.add(finding == Finding::kOtherAddresses ? "old" : "new");
  if (finding == Finding::kAbstains) seen.abstains = {"new"};
  if (finding == Finding::kPortFails)
    seen.faults = {{"new", "", wire::AddressFaultState::kFailing, "no answer", 443}};
  if (finding == Finding::kDead) seen.state = wire::RegionHealthState::kDead;
  ObserverReport report;
  report.observations = {seen};
  return report;
}

TEST(UnprovenAddresses, ANewAddressWaitsUntilItPassesUnlessNobodyCanProbeIt) {
  const auto fails = [](Finding finding) {
    return finding == Finding::kPortFails || finding == Finding::kDead;
  };
  for (int pair = 0; pair < 5 * 6; ++pair) {
    const auto own = static_cast<Finding>(pair / 6), other = static_cast<Finding>(pair % 6);
    const bool is_excused = other == Finding::kPasses || (!fails(own) && !fails(other));
    for (int passes_ms = 0; passes_ms < 30'000; passes_ms += 500) {
      UnprovenAddresses unproven;
      unproven.set_listed({{"eu", "old"}}, 1000, 6000, 0);
      for (int now_ms = 0; now_ms < 30'000; now_ms += 250) {
        unproven.set_listed({{"eu", "old"}, {"eu", "new"}}, 1000, 6000, now_ms);
        const std::vector reports = {report_with(now_ms < passes_ms ? own : Finding::kPasses),
                                     report_with(other)};
        unproven.apply_reports(reports, now_ms);
        ASSERT_TRUE(ranks_as_serving(unproven, "old"));
        ASSERT_EQ(ranks_as_serving(unproven, "new"),
                  now_ms >= std::clamp(passes_ms, 1000, is_excused ? 15'000 : INT_MAX))
            << pair;
      }
    }
  }
}

TEST(UnprovenAddresses, OnlyAnEdgeBehindALoadBalancerMayLackTheFamily) {
  for (int bits = 0; bits < 8; ++bits) {
    const bool is_behind_balancer = (bits & 1) != 0, reaches_family = (bits & 2) != 0,
               restarts = (bits & 4) != 0;
    std::vector reports = {report_with(Finding::kAbstains), report_with(Finding::kAbstains)};
    reports[1].observations[0].paths = {reaches_family ? wire::PathState::kChanging
                                                       : wire::PathState::kUnknown};
    if (!is_behind_balancer) reports[1].client_addresses[0] = "198.51.100.1";
    UnprovenAddresses unproven;
    unproven.set_listed({{"eu", "old"}}, 1000, 6000, 0);
    unproven.set_listed({{"eu", "old"}, {"eu", "new"}}, 1000, 6000, 0);
    if (restarts) unproven = UnprovenAddresses(unproven.addresses());
    unproven.set_listed({{"eu", "old"}, {"eu", "new"}}, 1000, 6000, 0);
    unproven.apply_reports(reports, 14'000);
    EXPECT_TRUE(ranks_as_serving(unproven, "old") && !ranks_as_serving(unproven, "new"));
    EXPECT_TRUE(unproven.unreached({}).empty());
    unproven.apply_reports(reports, 15'000);
    EXPECT_EQ(ranks_as_serving(unproven, "new"), is_behind_balancer || reaches_family) << bits;
    EXPECT_EQ(unproven.unreached({}).empty(), is_behind_balancer || reaches_family) << bits;
  }
}

TEST(UnprovenAddresses, Ipv6OfTheFirstConfigurationLeavesUnlessItHasEverServed) {
  enum class Evidence { kNone, kProbe, kClient };
  for (const Evidence evidence : {Evidence::kNone, Evidence::kProbe, Evidence::kClient}) {
    UnprovenAddresses unproven;
    unproven.set_listed({{"eu", "192.0.2.1"}, {"eu", "2001:db8::1"}}, 1000, 6000, 0);
    for (int now_ms = 0; now_ms < 30'000; now_ms += 250) {
      std::vector reports = {report_with(Finding::kDead)};
      wire::HealthObservation& seen = reports[0].observations[0];
      seen.probed.add("192.0.2.1");
      seen.probed.add("2001:db8::1");
      const wire::ByFamily<wire::PathState> working = {wire::PathState::kSteady, wire::PathState::kSteady};
      if (now_ms == 5000 && evidence == Evidence::kProbe) seen.paths = working;
      if (now_ms == 5000 && evidence == Evidence::kClient) reports[0].client_ports = {{443, working}};
      unproven.apply_reports(reports, now_ms);
      const bool serves = now_ms < 15'000 || evidence != Evidence::kNone;
      ASSERT_TRUE(ranks_as_serving(unproven, "192.0.2.1"));
      ASSERT_EQ(ranks_as_serving(unproven, "2001:db8::1"), serves) << now_ms;
      ASSERT_EQ(unproven.addresses().empty(), serves);
    }
  }
}

}  // namespace
}  // namespace meridian::verdicts
