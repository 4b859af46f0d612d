#include "lib/verdicts/client_experience.h"

#include <gmock/gmock.h>

#include <random>

#include "lib/verdicts/health_vote_counter.h"

namespace meridian::verdicts {
namespace {

using wire::PathState;

ObserverReport edge_at(const std::string& region, const std::string& address, PathState clients) {
  ObserverReport edge{address, region, true, false, {}};
  edge.connectivity = {wire::Connectivity::kGood, wire::Connectivity::kGood};
  edge.client_ports = {{443, {clients}}};
  edge.client_addresses = {address};
  return edge;
}

wire::HealthObservation no_answer_from_eu() {
  return {"eu",        wire::RegionHealthState::kDead,
          "no answer", std::vector<wire::AddressFault>(),
          {},          wire::ByFamily<PathState>{PathState::kFailing},
          {},          {"192.0.2.1", "192.0.2.2"}};
}

// All other regions get no answer from eu. The expected result follows from the clients of its edges alone.
TEST(ClientExperience, AnAddressKeepsItsClientsExactlyWhileTheyAreServed) {
  enum Fate : std::uint8_t { kServed, kStopped, kWithoutOrigin, kSilent };
  std::mt19937 random(1);
  for (int round = 0; round < 500; ++round) {
    std::vector<ObserverReport> reports;
    for (auto accusers = 1 + random() % 4; accusers > 0; --accusers) {
      const std::string number = std::to_string(accusers);
      reports.push_back(edge_at("r" + number, "198.51.100." + number, PathState::kSteady));
      reports.back().observations = {no_answer_from_eu()};
    }
    std::vector<std::string> unserved;
    for (const std::string address : {"192.0.2.1", "192.0.2.2"}) {
      const auto fate = static_cast<Fate>(random() % 4);
      if (fate == kStopped || fate == kSilent) unserved.push_back(address);
      if (fate == kSilent) continue;
      reports.push_back(edge_at("eu", address, fate == kStopped ? PathState::kFailing : PathState::kSteady));
      reports.back().has_lost_fetches = fate == kWithoutOrigin;
    }
    const bool serves_any = std::ranges::any_of(reports, [](const ObserverReport& each) {
      return each.region == "eu" && !each.has_lost_fetches &&
             each.client_ports[0].paths[0] == PathState::kSteady;
    });
    const VoteTally count = HealthVoteCounter(reports).tally_votes_on_region("eu");
    ASSERT_EQ(count.state, serves_any ? wire::RegionHealthState::kUp : wire::RegionHealthState::kDead)
        << round;
    if (!serves_any) continue;
    std::vector<std::string> left_out;
    for (const wire::AddressFault& fault : count.addresses.value_or(AddressVoteResult()).faults)
      left_out.push_back(fault.address);
    ASSERT_EQ(left_out, unserved) << round;
    ASSERT_NE(count.doubt, "") << round;
  }
}

TEST(ClientExperience, AnEdgeFailsWithoutAVoteOnlyIfItAloneLosesPacketsOfNewClients) {
  for (unsigned bits = 0; bits < 8; ++bits) {
    const bool are_new_clients_served = (bits & 1U) != 0, do_both_lose = (bits & 2U) != 0,
               is_shared = (bits & 4U) != 0;
    std::vector reports = {
        edge_at("eu", "192.0.2.1", are_new_clients_served ? PathState::kSteady : PathState::kUnknown),
        edge_at("eu", is_shared ? "192.0.2.1" : "192.0.2.2", PathState::kSteady)};
    reports[0].connectivity = {wire::Connectivity::kClientsLosePackets, wire::Connectivity::kGood};
    if (do_both_lose) reports[1].connectivity = reports[0].connectivity;
    const ReportIndex index(reports);
    EXPECT_EQ(ClientExperience(index).reported_faults("eu").size(), bits == 0 ? 1U : 0U) << bits;
  }
}

TEST(ClientExperience, ARegionIsTheLastResortOnlyIfNoOtherCanFetch) {
  for (const bool can_us_fetch : {false, true}) {
    for (const bool does_eu_report : {false, true}) {
      for (const PathState clients_of_us : {PathState::kSteady, PathState::kFailing}) {
        std::vector reports = {edge_at("us", "198.51.100.1", clients_of_us)};
        reports[0].has_lost_fetches = !can_us_fetch;
        if (does_eu_report) reports.push_back(edge_at("eu", "192.0.2.1", PathState::kUnknown));
        const ReportIndex index(reports);
        EXPECT_EQ(ClientExperience(index).is_last_resort("eu"),
                  !can_us_fetch && (does_eu_report || clients_of_us == PathState::kFailing));
      }
    }
  }
}

}  // namespace
}  // namespace meridian::verdicts
