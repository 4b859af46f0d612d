#include "lib/verdicts/listed_addresses.h"

#include <gtest/gtest.h>

#include <set>

#include "lib/health/service_rank.h"
#include "lib/verdicts/local_health_verdicts.h"

namespace meridian::verdicts {
namespace {

using wire::PathState;
using wire::RegionHealthState;

// Each set of addresses is a bit mask.
constexpr unsigned kAddressCount = 3, kAllAddresses = (1U << kAddressCount) - 1;

std::vector<std::string> addresses_in(unsigned set) {
  std::vector<std::string> all;
  for (unsigned i = 0; i < kAddressCount; ++i) {
    if ((set >> i & 1) != 0) all.push_back("192.0.2." + std::to_string(i + 1));
  }
  return all;
}

ObserverReport report_on_eu(const std::string& location, unsigned probed, unsigned working) {
  wire::HealthObservation seen{"eu", RegionHealthState::kUp, "", std::vector<wire::AddressFault>()};
  for (const std::string& address : addresses_in(probed)) seen.probed.add(address);
  const std::string why = "no answer: did not accept the connection in time";
  const bool is_up = (probed & working) != 0;
  seen.paths = {is_up ? PathState::kSteady : PathState::kFailing, PathState::kUnknown};
  if (!is_up)
    seen.state = RegionHealthState::kDead, seen.why = why, seen.dead_addresses = addresses_in(probed);
  for (const std::string& address : addresses_in(is_up ? probed & ~working : 0))
    seen.faults->push_back({address, "", wire::AddressFaultState::kDead, why});
  ObserverReport report{"ns-" + location, location, true, false, {seen}, false};
  report.connectivity = {wire::Connectivity::kGood, wire::Connectivity::kGood};
  if (location == "eu" && is_up) report.client_ports = {{443, {PathState::kSteady, PathState::kUnknown}}};
  return report;
}

// A name server and three other observers have different versions of a region's addresses.
TEST(ListedAddresses, AnAddressServesOnlyIfItWorksWhateverOthersProbe) {
  const std::vector<std::string> regions = {"eu"};
  for (unsigned own = 1; own <= kAllAddresses; ++own) {
    for (unsigned theirs = 1; theirs <= kAllAddresses; ++theirs) {
      for (unsigned working = 0; working <= kAllAddresses; ++working) {
        SCOPED_TRACE(testing::Message() << own << " " << theirs << " " << working);
        std::vector<ObserverReport> reports = {report_on_eu("us", own, working)};
        for (const char* const location : {"eu", "ap", "sa"})
          reports.push_back(report_on_eu(location, theirs, working));
        restrict_to_listed_addresses({{"eu", addresses_in(own)}}, reports);
        LocalHealthVerdicts verdicts;
        for (std::int64_t now_ms = 0; now_ms < 30'000; now_ms += 1000)
          verdicts.count_votes(reports, regions, now_ms);
        const std::vector<wire::RegionHealthVerdict> found = verdicts.local_verdicts();
        std::vector<std::string> serving = addresses_in(own);
        std::erase_if(serving, [&](const std::string& address) {
          return !found.empty() && health::rank_address(found[0].state, found[0].faults, address, "") !=
                                       health::ServiceRank::kServing;
        });
        EXPECT_EQ(serving, addresses_in(own & working));
      }
    }
  }
}

TEST(ListedAddresses, StartingNameServerTakesNoSuccessAtOtherAddressesForItsOwn) {
  for (unsigned own = 1; own <= kAllAddresses; ++own) {
    for (unsigned theirs = 1; theirs <= kAllAddresses; ++theirs) {
      std::vector<ObserverReport> reports = {{}, report_on_eu("ap", theirs, theirs)};
      restrict_to_listed_addresses({{"eu", addresses_in(own)}}, reports);
      EXPECT_EQ(reports[1].observations.empty(), (own & theirs) == 0) << own << " " << theirs;
    }
  }
}

TEST(ListedAddresses, AnOlderReleaseCountsForAllAddresses) {
  std::vector<ObserverReport> reports = {report_on_eu("us", 1, 0), report_on_eu("eu", 2, kAllAddresses)};
  reports[1].observations[0].probed = {};
  const ObserverReport before = reports[1];
  restrict_to_listed_addresses({{"eu", addresses_in(1)}}, reports);
  EXPECT_EQ(reports[1].observations, before.observations);
  EXPECT_EQ(reports[1].client_ports, before.client_ports);
}

}  // namespace
}  // namespace meridian::verdicts
