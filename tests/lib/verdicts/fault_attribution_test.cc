#include "lib/verdicts/fault_attribution.h"

#include <gmock/gmock.h>

#include "lib/health/fault_reasons.h"
#include "lib/verdicts/health_hysteresis.h"

namespace meridian::verdicts {
namespace {

using Rating = wire::Connectivity;
using Path = wire::PathState;
using Health = wire::RegionHealthState;

wire::HealthObservation probe_of(const std::string& region, Path path) {
  const Health state = path == Path::kSteady  ? Health::kUp
                       : path == Path::kLossy ? Health::kIll
                                              : Health::kDead;
  return {region, state, "no answer", std::vector<wire::AddressFault>(), {}, wire::ByFamily<Path>{path}};
}

ObserverReport rated_edge(const std::string& region, Rating rating,
                          std::vector<wire::HealthObservation> seen) {
  return {region + "-1",
          region,
          std::nullopt,
          false,
          std::move(seen),
          true,
          wire::ByFamily<Rating>{rating, rating}};
}

TEST(FaultAttribution, ServiceByIpv6DoesNotVouchForARegionsIpv4Addresses) {
  for (const Path probes : {Path::kUnknown, Path::kSteady, Path::kFailing}) {
    for (const Path clients : {Path::kUnknown, Path::kSteady}) {
      for (const bool has_ipv4 : {false, true}) {
        if (!has_ipv4 && probes != Path::kUnknown) continue;
        wire::HealthObservation seen = probe_of("us", Path::kSteady);
        seen.paths = {probes, Path::kSteady};
        if (has_ipv4 && probes != Path::kSteady) seen.abstains = {"192.0.2.1"};
        std::vector reports = {rated_edge("eu", Rating::kIsolated, {seen}),
                               rated_edge("us", Rating::kGood, {})};
        reports[1].client_ports = {{443, {clients, Path::kSteady}}};
        EXPECT_EQ(HealthVoteCounter(reports).tally_votes_on_region("us").lack_of_evidence.empty(),
                  !has_ipv4 || probes == Path::kSteady || clients == Path::kSteady);
      }
    }
  }
}

TEST(FaultAttribution, AFailureWaitsWhileANameServerWithholdsThatOfAnotherRegion) {
  for (const Path clients : {health::kRecentlyServed, Path::kSteady}) {
    std::vector reports = {rated_edge("eu", Rating::kGood, {probe_of("us", Path::kFailing)}),
                           rated_edge("office", Rating::kGood, {probe_of("us", Path::kFailing)}),
                           rated_edge("eu", Rating::kGood, {probe_of("eu", Path::kSteady)})};
    reports[0].client_ports = {{443, {clients}}};
    reports[1].is_edge = reports[2].is_edge = false;
    const VoteTally count = HealthVoteCounter(reports).tally_votes_on_region("us");
    EXPECT_EQ(count.state, Health::kDead);
    EXPECT_EQ(count.clarity == VoteClarity::kFailsFirst, clients != Path::kSteady);
  }
}

TEST(FaultAttribution, OfTwoRegionsThatFailEachOtherOnlyTheWorseIsBlamed) {
  const auto ratings = {Rating::kClientsLosePackets, Rating::kIsolated, Rating::kUnknown, Rating::kGood};
  for (const Path path : {Path::kLossy, Path::kFailing}) {
    for (const Rating eu : ratings) {
      for (const Rating us : ratings) {
        const std::vector reports = {rated_edge("eu", eu, {probe_of("us", path)}),
                                     rated_edge("us", us, {probe_of("eu", path)})};
        const VoteTally count = HealthVoteCounter(reports).tally_votes_on_region("us");
        const bool is_proven =
            us < eu &&
            ((us == Rating::kClientsLosePackets && (eu != Rating::kIsolated || path == Path::kLossy)) ||
             (us == Rating::kIsolated && eu == Rating::kGood));
        EXPECT_EQ(count.finds_failure(), is_proven);
        EXPECT_TRUE(eu != us || eu == Rating::kClientsLosePackets || !count.doubt.empty());
      }
    }
  }
}

TEST(HealthHysteresis, ARegionIsNewUntilItsAddressesHaveAnswered) {
  for (const bool has_answered : {false, true}) {
    HealthHysteresis hysteresis(1000, 0);
    VoteTally count;
    count.is_inconclusive = false;
    count.is_conclusive = true;
    count.votes = {{"eu", Health::kUp, ""}};
    count.addresses.emplace().undecided.resize(has_answered ? 0 : 1);
    count.is_of_new_region = true;
    hysteresis.verdict_if_changed("ap", nullptr, 0, count, 0);
    count.is_of_new_region = false;
    hysteresis.verdict_if_changed("ap", nullptr, 0, count, 100);
    count.state = Health::kDead;
    count.clarity = VoteClarity::kFails;
    const auto verdict = hysteresis.verdict_if_changed("ap", nullptr, 0, count, 200);
    EXPECT_EQ(verdict.value().is_new, !has_answered);
  }
}

TEST(FaultAttribution, AnOldReportDoesNotDefendTheOriginsRegionAgainstRefusedConnections) {
  for (const bool is_refused : {false, true}) {
    for (const std::int64_t age_ms : {900, 1400}) {
      wire::HealthObservation failure = probe_of("ap", Path::kFailing);
      if (is_refused) failure.why += ": Connection refused";
      std::vector reports = {
          rated_edge("ap", Rating::kUnknown, {probe_of("eu", Path::kSteady), probe_of("us", Path::kSteady)}),
          rated_edge("eu", Rating::kIsolated, {failure, probe_of("us", Path::kSteady)}),
          rated_edge("us", Rating::kIsolated, {failure, probe_of("eu", Path::kSteady)})};
      reports[0].age_ms = age_ms;
      EXPECT_EQ(HealthVoteCounter(reports).tally_votes_on_region("ap").finds_failure(),
                is_refused && age_ms > 1000);
    }
  }
}

TEST(FaultAttribution, AnIsolatedNameServerBelievesOnlyRefusalsFromItsOwnRegion) {
  const std::string refusal = "no answer: Connection refused", timeout = "no answer: did not connect in time";
  for (const std::string& inside : {refusal, timeout}) {
    for (const std::string& outside : {refusal, timeout}) {
      std::vector reports = {rated_edge("us", Rating::kUnknown,
                                        {probe_of("eu", Path::kFailing), probe_of("us", Path::kFailing)})};
      reports[0].is_edge = false;
      reports[0].observations[0].why = outside;
      reports[0].observations[1].why = inside;
      EXPECT_EQ(HealthVoteCounter(reports).tally_votes_on_region("us").finds_failure(),
                inside == refusal && outside == timeout)
          << inside << "; " << outside;
    }
  }
}

TEST(FaultAttribution, AnObserverWithAKnownFaultRaisesNoDoubtAboutARegionThatServesItsClients) {
  for (const Rating rating : {Rating::kIsolated, Rating::kGood}) {
    for (const bool is_dead : {false, true}) {
      for (const std::string faulty : {"198.51.100.1", "198.51.100.2"}) {
        std::vector reports = {rated_edge("eu", Rating::kGood, {probe_of("us", Path::kFailing)}),
                               rated_edge("us", rating, {probe_of("eu", Path::kFailing)})};
        reports[0].client_ports = {{443, {Path::kSteady}}};
        reports[1].client_addresses[0] = "198.51.100.1";
        const HealthVoteCounter counter(
            reports, is_dead ? HealthVoteCounter::Regions{"us"} : HealthVoteCounter::Regions(),
            {{"us", {faulty}}});
        EXPECT_EQ(counter.tally_votes_on_region("eu").doubt.empty(),
                  is_dead || rating == Rating::kIsolated || faulty == reports[1].client_addresses[0]);
      }
    }
  }
}

TEST(FaultAttribution, AnObserverWithAKnownFaultRaisesNoDoubtAboutARegionThatAThirdOneReaches) {
  std::vector reports = {rated_edge("us", Rating::kGood, {probe_of("eu", Path::kFailing)}),
                         rated_edge("ap", Rating::kGood, {probe_of("eu", Path::kSteady)})};
  reports[0].client_addresses[0] = "198.51.100.1";
  EXPECT_NE(HealthVoteCounter(reports).tally_votes_on_region("eu").doubt, "");
  EXPECT_EQ(HealthVoteCounter(reports, {}, {{"us", {"198.51.100.1"}}}).tally_votes_on_region("eu").doubt, "");
}

TEST(FaultAttribution, TheOnlyObserverRaisesNoDoubtIfItIsIllAndGetsSomeAnswers) {
  for (const Path path : {Path::kLossy, Path::kFailing}) {
    for (const FaultyAddresses& faulty : {FaultyAddresses(), FaultyAddresses{{"us", {}}}}) {
      const std::vector reports = {rated_edge("us", Rating::kUnknown, {probe_of("eu", path)}),
                                   rated_edge("eu", Rating::kGood, {probe_of("us", path)})};
      const VoteTally count = HealthVoteCounter(reports, {}, faulty).tally_votes_on_region("eu");
      EXPECT_EQ((count.doubt + count.lack_of_evidence).empty(), path == Path::kLossy && !faulty.empty());
    }
  }
}

TEST(FaultAttribution, AnIsolatedNameServerRaisesNoDoubtAboutItsOwnRegionWhileThatServes) {
  for (const Rating rating : {Rating::kIsolated, Rating::kGood}) {
    std::vector reports = {rated_edge("us", rating, {probe_of("us", Path::kFailing)}),
                           rated_edge("eu", Rating::kGood, {probe_of("us", Path::kSteady)})};
    reports[0].is_edge = false;
    const VoteTally count = HealthVoteCounter(reports).tally_votes_on_region("us");
    EXPECT_EQ(count.doubt.empty() && count.failed_observer_share == 0, rating == Rating::kIsolated);
  }
}

TEST(FaultAttribution, OnlyAnObserverWithoutAKnownFaultFindsARegionUnreachable) {
  for (const Rating rating : {Rating::kGood, Rating::kIsolated}) {
    for (const std::string faulty : {"198.51.100.1", "198.51.100.2", "2001:db8::1"}) {
      std::vector reports = {rated_edge("us", rating, {probe_of("eu", Path::kFailing)}),
                             rated_edge("eu", Rating::kGood, {probe_of("us", Path::kSteady)})};
      reports[0].client_addresses[0] = "198.51.100.1";  // it does not know its IPv6 address
      reports[1].client_ports = {{443, {Path::kSteady}}};
      const VoteTally count = HealthVoteCounter(reports, {}, {{"us", {faulty}}}).tally_votes_on_region("eu");
      EXPECT_EQ(count.unreachable_from.empty(), rating == Rating::kIsolated || faulty != "198.51.100.2");
    }
  }
}

TEST(FaultAttribution, AnEdgeThatAloneFailsAtAllRegionsRaisesADoubtAboutItsOwn) {
  for (const Path to_us : {Path::kSteady, Path::kFailing}) {
    std::vector reports = {
        rated_edge("ap", Rating::kGood, {probe_of("eu", Path::kFailing), probe_of("us", to_us)}),
        rated_edge("eu", Rating::kGood, {probe_of("ap", Path::kSteady), probe_of("us", Path::kSteady)}),
        rated_edge("us", Rating::kGood, {probe_of("ap", Path::kSteady), probe_of("eu", Path::kSteady)})};
    for (ObserverReport& each : reports) each.client_ports = {{443, {Path::kSteady}}};
    const HealthVoteCounter counter(reports);
    EXPECT_EQ(counter.tally_votes_on_region("ap").doubt.empty(), to_us == Path::kSteady);
    EXPECT_EQ(counter.tally_votes_on_region("eu").doubt.empty(), to_us == Path::kFailing);
    EXPECT_EQ(counter.tally_votes_on_region("us").doubt, "");
  }
}

TEST(FaultAttribution, OnlyAPortThatTheWholeRegionHasLostConfirmsAnObserverThatWasFoundFaulty) {
  for (const std::size_t paused_family : {0U, 1U}) {
    for (const bool is_served_nearby : {false, true}) {
      std::vector reports = {rated_edge("eu", Rating::kGood, {}), rated_edge("eu", Rating::kGood, {}),
                             rated_edge("us", Rating::kIsolated, {probe_of("eu", Path::kFailing)})};
      reports[0].client_ports = reports[1].client_ports = {{80}, {443, {Path::kSteady}}};
      reports[0].client_ports[0].paths[paused_family] = Path::kFailing;
      if (is_served_nearby) reports[1].client_ports[0].paths[paused_family] = Path::kSteady;
      reports[0].client_addresses = {"192.0.2.1", "2001:db8::1"};
      reports[1].observer = "eu-2";
      reports[2].client_addresses[0] = "198.51.100.1";
      // Only the probes of port 80 by IPv4 fail.
      reports[2].observations = {probe_of("eu", Path::kSteady)};
      reports[2].observations[0].worse_ports = {{80, {Path::kFailing, Path::kSteady}}};
      EXPECT_EQ(HealthVoteCounter(reports, {}, {{"us", {"198.51.100.1"}}})
                    .tally_votes_on_region("eu")
                    .doubt.empty(),
                paused_family == 1 || is_served_nearby);
    }
  }
}

TEST(FaultAttribution, TheClientsOfAnyPortRefuteThatAnEdgeIsStranded) {
  for (const Path clients : {Path::kSteady, Path::kUnknown}) {
    wire::HealthObservation inside = probe_of("us", Path::kSteady), outside = inside;
    inside.faults = {
        {"198.51.100.1", "", wire::AddressFaultState::kFailing, std::string(health::kStrandedReason)}};
    outside.faults = {{"198.51.100.1", "", wire::AddressFaultState::kFailing, "no answer", 80},
                      {"198.51.100.1", "", wire::AddressFaultState::kFailing, "no answer"}};
    outside.paths = {{Path::kLossy}};
    std::vector reports = {rated_edge("us", Rating::kIsolated, {probe_of("eu", Path::kLossy)}),
                           rated_edge("us", Rating::kIsolated, {inside}),
                           rated_edge("eu", Rating::kClientsLosePackets, {outside})};
    reports[0].client_ports = {{443, {clients}}};
    reports[0].client_addresses[0] = "198.51.100.1";
    reports[1].observer = "ns";
    reports[1].is_edge = false;
    EXPECT_EQ(HealthVoteCounter(reports).tally_votes_on_region("us").finds_failure(),
              clients != Path::kSteady);
  }
}

TEST(FaultAttribution, LostProbesRaiseADoubtEvenIfTheyAreTheRegionsFault) {
  for (const Path path : {Path::kSteady, Path::kChanging, Path::kLossy}) {
    wire::HealthObservation seen = probe_of("us", Path::kSteady);
    seen.paths = {{path}};
    const std::vector reports = {rated_edge("eu", Rating::kGood, {seen})};
    const VoteTally count = HealthVoteCounter(reports).tally_votes_on_region("us");
    EXPECT_FALSE(count.finds_failure());
    EXPECT_EQ(count.doubt.empty(), path != Path::kLossy);
    EXPECT_EQ(count.failed_observer_share, path == Path::kSteady ? 0 : 1);
  }
}

TEST(FaultAttribution, ANameServerThatReachesOnlyOneRegionNeedsAnOrigin) {
  for (const Rating rating : {Rating::kIsolated, Rating::kUnknown, Rating::kGood}) {
    const wire::ObserverHealthReport view{
        500,
        1,
        std::nullopt,
        {probe_of("ap", Path::kFailing), probe_of("eu", Path::kFailing), probe_of("us", Path::kSteady)},
        wire::ObserverNetwork{{rating, rating}}};
    const std::vector reports = {make_node_report("ns", "ns", view, 0).value_or(ObserverReport())};
    EXPECT_EQ(HealthVoteCounter(reports).tally_votes_on_region("eu").finds_failure(),
              rating == Rating::kGood);
  }
}

TEST(FaultAttribution, OnlyANameServerKnownToBeOutsideRefutesAnEdge) {
  for (const auto& location : std::vector<std::optional<std::string>>{std::nullopt, "us", ""}) {
    wire::ObserverHealthReport view{500, 1, std::nullopt, {probe_of("us", Path::kSteady)}};
    view.network = wire::ObserverNetwork{.location = location};
    std::string text;
    wire::JsonWriter writer(text);
    write(view, writer);
    ASSERT_EQ(wire::parse_health_view(*wire::Json::parse(text)).value(), view);
    const std::vector reports = {rated_edge("eu", Rating::kGood, {probe_of("us", Path::kFailing)}),
                                 make_node_report("ns", "ns", view, 0).value_or(ObserverReport())};
    EXPECT_EQ(HealthVoteCounter(reports).tally_votes_on_region("us").finds_failure(), location != "");
  }
}

// Returns an observation of a region with one address, which fails on the given port.
wire::HealthObservation closed_port_of(const std::string& region, std::uint16_t port) {
  wire::HealthObservation seen = probe_of(region, Path::kSteady);
  seen.faults = {{"192.0.2.1", "", wire::AddressFaultState::kFailing, "no answer", port}};
  seen.worse_ports = {{port, {Path::kFailing}}};
  return seen;
}

TEST(FaultAttribution, FailuresOfDifferentPortsDoNotAddUp) {
  for (const std::uint16_t port : {std::uint16_t{80}, std::uint16_t{443}}) {
    const std::vector reports = {rated_edge("eu", Rating::kGood, {closed_port_of("us", 443)}),
                                 rated_edge("ap", Rating::kGood, {closed_port_of("us", port)})};
    EXPECT_EQ(HealthVoteCounter(reports).tally_votes_on_region("us").finds_failure(), port == 443);
  }
}

TEST(FaultAttribution, TheClientsOfThePortDecideBetweenTwoRegions) {
  const auto clients = {Path::kUnknown, Path::kSteady, Path::kFailing};
  for (const bool is_mutual : {false, true}) {
    for (const Path of_eu : clients) {
      for (const Path of_us : clients) {
        std::vector reports = {
            rated_edge("eu", Rating::kGood, {closed_port_of("us", 443)}),
            rated_edge("us", Rating::kGood,
                       {is_mutual ? closed_port_of("eu", 443) : probe_of("eu", Path::kSteady)})};
        reports[0].client_ports = {{80, {Path::kSteady}}, {443, {of_eu}}};
        reports[1].client_ports = {{80, {Path::kSteady}}, {443, {of_us, Path::kSteady}}};
        const VoteTally count = HealthVoteCounter(reports).tally_votes_on_region("us");
        const bool is_proven =
            is_mutual ? of_eu == Path::kSteady && of_us == Path::kFailing : of_us != Path::kSteady;
        EXPECT_EQ(count.finds_failure(), is_proven);
        EXPECT_EQ(count.doubt.empty(), is_proven);
      }
    }
  }
}

TEST(FaultAttribution, AThirdLocationThatReachesOnlyOneOfTwoRegionsDecides) {
  const std::vector reports = {rated_edge("eu", Rating::kGood, {probe_of("us", Path::kFailing)}),
                               rated_edge("us", Rating::kGood, {probe_of("eu", Path::kFailing)}),
                               rated_edge("office", Rating::kGood, {probe_of("eu", Path::kSteady)})};
  EXPECT_TRUE(HealthVoteCounter(reports).tally_votes_on_region("us").finds_failure());
  EXPECT_FALSE(HealthVoteCounter(reports).tally_votes_on_region("eu").finds_failure());
}

TEST(FaultAttribution, AClosedPortWaitsForTheAccusedRegionsOwnProbes) {
  for (const bool is_mutual : {false, true}) {
    HealthHysteresis hysteresis(1000, 0);
    bool has_verdict = false;
    for (std::int64_t now_ms = 0; now_ms < 3000; now_ms += 200) {
      const std::vector reports = {rated_edge("eu", Rating::kGood, {closed_port_of("us", 443)}),
                                   rated_edge("us", Rating::kGood,
                                              {is_mutual && now_ms > 1500 ? closed_port_of("eu", 443)
                                                                          : probe_of("eu", Path::kSteady)})};
      const VoteTally count = HealthVoteCounter(reports).tally_votes_on_region("us");
      has_verdict = hysteresis.verdict_if_changed("us", nullptr, 0, count, now_ms).has_value() || has_verdict;
    }
    EXPECT_EQ(has_verdict, !is_mutual);
  }
}

TEST(FaultAttribution, AFailureThatHasEndedKeepsAVerdictButStartsNone) {
  for (const Health before : {Health::kUp, Health::kDead}) {
    for (const bool is_recovering : {false, true}) {
      wire::HealthObservation failure = probe_of("us", Path::kFailing);
      failure.is_recovering = is_recovering;
      const std::vector reports = {rated_edge("eu", Rating::kGood, {failure}),
                                   rated_edge("ap", Rating::kGood, {failure})};
      HealthHysteresis hysteresis(1000, 0);
      wire::RegionHealthVerdict verdict{"us", before, {}, 0, {}};
      for (std::int64_t now_ms = 0; now_ms < 30'000; now_ms += 200) {
        const VoteTally count = HealthVoteCounter(reports).tally_votes_on_region("us");
        verdict = hysteresis.verdict_if_changed("us", &verdict, now_ms, count, now_ms).value_or(verdict);
      }
      EXPECT_EQ(verdict.state, is_recovering ? before : Health::kDead);
    }
  }
}

TEST(FaultAttribution, AFailureReplacesThePlannedStopOfItsAddress) {
  HealthHysteresis hysteresis(1000, 0);
  wire::RegionHealthVerdict verdict{"us", Health::kUp, {}, 0, {}};
  std::int64_t now_ms = 0;
  for (const std::string why : {"ns: the edge is stopping", "ns: no answer (port 443)"}) {
    VoteTally count;
    count.addresses.emplace().faults = {{"192.0.2.1", "", wire::AddressFaultState::kFailing, why}};
    now_ms += 200;
    verdict = hysteresis.verdict_if_changed("us", &verdict, now_ms, count, now_ms).value_or(verdict);
    EXPECT_THAT(verdict.faults, testing::ElementsAre(testing::Field(&wire::AddressFault::why, why)));
  }
}

TEST(FaultAttribution, PortsAndClientsSurviveTheWireFormat) {
  wire::ObserverHealthReport view{500, 1, std::nullopt, {closed_port_of("us", 443)}};
  view.network =
      wire::ObserverNetwork{.client_ports = {{80, {Path::kSteady}}, {443, {Path::kUnknown, Path::kFailing}}},
                            .client_addresses = {"192.0.2.9", "2001:db8::9"}};
  view.regions[0].dead_addresses = {"192.0.2.1"};
  view.regions[0].is_recovering = true;
  std::string text;
  wire::JsonWriter writer(text);
  write(view, writer);
  EXPECT_EQ(wire::parse_health_view(*wire::Json::parse(text)).value(), view);
}

// Returns the relapses of a region after `outages` outages of 3 s.
std::uint64_t relapses_after(std::int64_t outages, std::int64_t period_ms) {
  HealthHysteresis hysteresis(1000, 0);
  wire::RegionHealthVerdict verdict;
  std::int64_t since_ms = -HealthHysteresis::kRelapseMs;
  for (std::int64_t now_ms = 0; now_ms < outages * period_ms; now_ms += 200) {
    VoteTally count;
    count.is_inconclusive = false;
    count.is_conclusive = true;
    count.state = now_ms % period_ms < 3000 ? Health::kDead : Health::kUp;
    if (const auto changed =
            hysteresis.verdict_if_changed("eu", &verdict, now_ms - since_ms, count, now_ms)) {
      verdict = *changed;
      since_ms = now_ms;
    }
  }
  return verdict.relapses;
}

TEST(RestartAllowance, RestartsAreNoRelapsesButFlappingAndCrashLoopsAre) {
  EXPECT_EQ(relapses_after(3, 23'000), 0U);
  EXPECT_EQ(relapses_after(6, 180'000), 0U);
  EXPECT_GT(relapses_after(2, 10'000), 0U);
  EXPECT_GT(relapses_after(5, 23'000), 0U);
}

}  // namespace
}  // namespace meridian::verdicts
