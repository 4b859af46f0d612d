#include <gmock/gmock.h>

#include "control-plane/log/region_verdicts.h"
#include "control-plane/steering/region_events.h"
#include "lib/health/address_summary.h"
#include "lib/verdicts/health_hysteresis.h"
#include "lib/verdicts/local_health_verdicts.h"

namespace meridian::verdicts {
namespace {

using wire::AddressFault;
using AddressFaults = std::vector<AddressFault>;

const AddressFault kDeadAddress{"192.0.2.2", "", wire::AddressFaultState::kDead, "refused"};

// An observer that finds region "a" up.
ObserverReport sees(const std::string& region, std::optional<AddressFaults> faults,
                    std::vector<std::string> abstains = {}) {
  return {region + "-1",
          region,
          true,
          false,
          {{"a", wire::RegionHealthState::kUp, "", std::move(faults), std::move(abstains)}}};
}

std::size_t counted_faults(const std::vector<ObserverReport>& witnesses) {
  return HealthVoteCounter(witnesses)
      .tally_votes_on_region("a")
      .addresses.value_or(AddressVoteResult())
      .faults.size();
}

TEST(AddressVotes, AFaultNeedsTheMajorityOfRegionsWithAnOpinion) {
  const AddressFaults dead = {kDeadAddress}, none;
  EXPECT_EQ(counted_faults({sees("b", dead), sees("c", dead), sees("d", none)}), 1U);
  EXPECT_EQ(counted_faults({sees("b", dead), sees("c", none)}), 0U);
  EXPECT_EQ(counted_faults({sees("b", dead), sees("b", dead), sees("b", dead), sees("c", none)}), 0U);
  EXPECT_EQ(counted_faults({sees("b", dead), sees("c", none, {kDeadAddress.address})}), 1U);
  EXPECT_EQ(counted_faults({sees("b", dead), sees("c", std::nullopt)}), 1U)
      << "an older release has no opinion";
}

TEST(AddressVotes, TheRegionsOwnObserversVoteOnlyIfNoOtherDoes) {
  const AddressFaults dead = {kDeadAddress}, none;
  EXPECT_EQ(counted_faults({sees("a", dead)}), 1U);
  EXPECT_EQ(counted_faults({sees("a", dead), sees("b", none)}), 0U);
  EXPECT_EQ(counted_faults({sees("a", none), sees("b", dead)}), 1U);
}

TEST(FaultHold, AFaultStaysWhileNobodyCanVoteOnIt) {
  FaultHysteresis hold;
  const AddressFaults in_force = {kDeadAddress};
  EXPECT_EQ(hold.update_faults(in_force, std::nullopt, 2000, 0), in_force);
  EXPECT_EQ(hold.update_faults(in_force, AddressVoteResult{{}, {kDeadAddress.address}}, 2000, 60'000),
            in_force);
  EXPECT_EQ(hold.update_faults(in_force, AddressVoteResult(), 2000, 61'000), in_force);
  EXPECT_THAT(hold.update_faults(in_force, AddressVoteResult(), 2000, 62'000), testing::IsEmpty());
}

TEST(OwnVerdicts, TheLeadersFaultsOutliveItUntilTheVotesEndThem) {
  const std::vector<wire::RegionHealthVerdict> leaders = {
      {"a", wire::RegionHealthState::kUp, {}, 0, {}, {kDeadAddress}}};
  const std::vector<std::string> regions = {"a"};
  LocalHealthVerdicts own;
  own.import_verdicts(leaders, 0);
  EXPECT_EQ(own.merge_with_leader_verdicts(leaders, false), leaders);
  const std::vector<ObserverReport> witnesses = {sees("b", AddressFaults())};
  for (std::int64_t now_ms = 0; now_ms < 5000; now_ms += 500) own.count_votes(witnesses, regions, now_ms);
  EXPECT_EQ(own.merge_with_leader_verdicts(leaders, true), leaders);
  EXPECT_THAT(own.merge_with_leader_verdicts(leaders, false).at(0).faults, testing::IsEmpty());
}

TEST(OwnVerdicts, AFaultWithoutVotesEndsWithTheLeaders) {
  LocalHealthVerdicts own;
  own.import_verdicts(
      std::vector<wire::RegionHealthVerdict>{{"a", wire::RegionHealthState::kUp, {}, 0, {}, {kDeadAddress}}},
      0);
  own.apply_leader_verdicts({});
  EXPECT_THAT(own.merge_with_leader_verdicts({}, true), testing::IsEmpty());
}

TEST(AddressSummary, AnObserverOfUnknownLocationAbstainsOnAFamilyThatNeverAnswered) {
  health::ProbeState good{health::HealthCheckRules()}, silent{health::HealthCheckRules()};
  for (int i = 0; i < 3; ++i) {
    good.record_probe({200, 10});
    silent.record_probe({0, 10, "no route"});
  }
  health::RegionProbeResults readings{"a", {{"192.0.2.2", &good}, {"2001:db8::2", &silent}}};
  const auto abstains = [&] {
    return health::summarize_region_probes(readings, {}, {}).value_or(wire::HealthObservation()).abstains;
  };
  EXPECT_THAT(abstains(), testing::IsEmpty());
  readings.needs_history = true;
  EXPECT_THAT(abstains(), testing::ElementsAre("2001:db8::2"));
}

TEST(Verdicts, AChangeOfFaultsKeepsTheTimeOfTheState) {
  control::RegionVerdicts verdicts;
  const auto apply = [&](wire::RegionHealthState state, AddressFaults faults, std::int64_t time_ms) {
    control::LogEntry entry;
    entry.time_ms = time_ms;
    entry.payload = serialize(wire::RegionHealthVerdict{"a", state, {}, 0, {}, std::move(faults)});
    EXPECT_TRUE(verdicts.apply(entry));
    return verdicts.find("a")->since_ms;
  };
  EXPECT_EQ(apply(wire::RegionHealthState::kUp, {kDeadAddress}, 1000), 0) << "a later death is no relapse";
  EXPECT_EQ(apply(wire::RegionHealthState::kIll, {kDeadAddress}, 2000), 2000);
  EXPECT_EQ(apply(wire::RegionHealthState::kIll, {}, 3000), 2000);
}

TEST(RegionCapacity, ShrinksWithTheAddressesThatAreOutForAllSites) {
  control::steering::SteeringSnapshot snapshot;
  control::steering::Region& region = snapshot.regions.emplace_back();
  region.name = "a";
  region.capacity = 900;
  for (const char* ip : {"192.0.2.1", "192.0.2.2", "192.0.2.3"})
    region.addresses.push_back(*SocketAddress::from_ip(ip, 0));
  const control::steering::SteeringSnapshot healthy = snapshot;
  const AddressFault of_site{"192.0.2.1", "shop", wire::AddressFaultState::kFailing, ""};
  control::steering::apply_health_verdict(
      {"a", wire::RegionHealthState::kUp, {}, 0, {}, {kDeadAddress, of_site}}, snapshot);
  EXPECT_DOUBLE_EQ(snapshot.regions[0].capacity, 600);
  EXPECT_DOUBLE_EQ(control::steering::with_region_health_and_drains(snapshot, healthy).regions[0].capacity,
                   600);
}

}  // namespace
}  // namespace meridian::verdicts
