#include "control-plane/drill/analysis/diagnosis.h"

#include <gtest/gtest.h>

#include "control-plane/drill/analysis/evidence.h"
#include "tests/control-plane/drill/records.h"
#include "tests/control-plane/drill/setups.h"

namespace meridian::drill {
namespace {

// A fault of 30 s in eu that hurt nobody.
FaultEvidence harmless_fault(Fault fault = Fault::kKill) {
  FaultEvidence seen;
  seen.fault = fault;
  seen.region = "eu";
  seen.fault_us = 30 * kSecondUs;
  seen.limit_us = 16 * kSecondUs;
  seen.verdict.emplace();
  return seen;
}

FaultEvidence lasting_errors(Fault fault = Fault::kKill) {
  FaultEvidence seen = harmless_fault(fault);
  seen.last_failure_us = seen.fault_us;
  seen.has_recovered = false;
  seen.last_outcome = RequestOutcome::kNoConnection;
  return seen;
}

// The labels of the causes; "!" marks a flaw.
std::string cause_labels(const LabDeployment& setup, const FaultEvidence& seen) {
  std::string text;
  for (const FailureCause& cause : diagnose_failures(setup, seen).causes)
    text.append(text.empty() ? "" : ", ").append(cause.label).append(cause.is_flaw ? "!" : "");
  return text;
}

TEST(DrillDiagnosis, HarmlessFaultsInASoundFleetHaveNoCause) {
  for (const Fault fault : kFaults) EXPECT_EQ(cause_labels(sound_setup(), harmless_fault(fault)), "");
  EXPECT_FALSE(detect_too_few_health_observers(sound_setup()));
  EXPECT_FALSE(detect_failover_capacity_gap(sound_setup(), "eu"));
}

TEST(DrillDiagnosis, EachSiteNeedsItsOwnOriginElsewhere) {
  auto setup = sound_setup();
  setup.origins[0].sites = std::vector<std::string>{"shop", "api"};
  setup.origins[1].sites = std::vector<std::string>{"shop"};
  EXPECT_EQ(cause_labels(setup, harmless_fault()), "sites without an origin!");
  EXPECT_EQ(cause_labels(setup, harmless_fault(Fault::kDrain)), "");
  setup.origins[1].sites = std::vector<std::string>{"api"};
  EXPECT_EQ(cause_labels(setup, harmless_fault()), "single origin region!");
}

TEST(DrillDiagnosis, SingleOriginRegionIsAFlawEvenIfCachesHideIt) {
  auto setup = sound_setup();
  setup.origins = {{"eu"}, {"eu"}};
  EXPECT_EQ(cause_labels(setup, harmless_fault()), "single origin region!");
  EXPECT_EQ(cause_labels(setup, lasting_errors(Fault::kOrigin503)), "single origin region!");
  EXPECT_EQ(cause_labels(setup, harmless_fault(Fault::kDrain)), "");
}

TEST(DrillDiagnosis, SeveralFaultsCanRemoveAllServersOfAKind) {
  FaultEvidence seen = harmless_fault();
  seen.further_faults = {{.fault = "partition", .region = "us"}};
  EXPECT_EQ(cause_labels(sound_setup(), seen), "all origins lost!, all name servers lost!");
  EXPECT_EQ(diagnose_failures(sound_setup(), seen).causes.at(1).why,
            "Every name server is in eu and us. Without them, no client can resolve the site.");
  seen.further_faults[0].region = "ap";
  EXPECT_EQ(cause_labels(sound_setup(), seen), "");

  // A lower TTL makes a loss of DNS worse, however short the drill was.
  seen = lasting_errors(Fault::kNetwork);
  seen.last_outcome = RequestOutcome::kNoAddress;
  seen.limit_us = 2 * seen.fault_us;
  EXPECT_EQ(cause_labels(sound_setup(), seen), "no DNS answers");
  seen.further_faults = {{.fault = "at=name-servers", .region = "us"}};
  EXPECT_EQ(cause_labels(sound_setup(), seen), "all name servers lost!");
}

TEST(DrillDiagnosis, ShieldNeedsAnotherRegionAndAnotherOrigin) {
  auto setup = sound_setup();
  setup.shield = "eu";
  EXPECT_EQ(cause_labels(setup, harmless_fault()), "");
  EXPECT_EQ(cause_labels(setup, lasting_errors(Fault::kOriginCut)), "shield without fallback");
  EXPECT_EQ(cause_labels(setup, lasting_errors(Fault::kErrors)), "shield passes errors on");
  setup.origins = {{"eu"}};
  EXPECT_EQ(cause_labels(setup, harmless_fault()), "shield without fallback!, single origin region!");
  setup.origins = {{"us"}};
  setup.regions[1].may_serve = setup.regions[2].may_serve = false;
  EXPECT_EQ(cause_labels(setup, harmless_fault(Fault::kOriginCut)), "shield without fallback!");
}

TEST(DrillDiagnosis, ShieldIsNotBlamedForAPrimaryOriginBehindTheSameFaultyNetwork) {
  auto setup = sound_setup();
  setup.shield = "eu";
  FaultEvidence seen = lasting_errors(Fault::kMtuBlackHole);
  seen.fails_elsewhere = true;
  setup.origins = {{"eu"}, {"us", true}};
  EXPECT_EQ(cause_labels(setup, seen), "origin stays in use");
  setup.origins = {{"eu", true}, {"us"}};
  EXPECT_EQ(cause_labels(setup, seen), "shield without fallback");
}

TEST(DrillDiagnosis, OnlyServingRegionAndOnlyNameServerAreFlaws) {
  auto setup = sound_setup();
  setup.regions[1].has_name_server = false;
  EXPECT_EQ(cause_labels(setup, lasting_errors()), "single DNS region!");
  setup = sound_setup();
  setup.regions[1].may_serve = setup.regions[2].may_serve = false;
  EXPECT_EQ(cause_labels(setup, lasting_errors()), "no other region!");
}

TEST(DrillDiagnosis, NamesTheFirstMissingStepOfAFailover) {
  auto setup = sound_setup();
  FaultEvidence seen = lasting_errors();
  seen.verdict.reset();
  EXPECT_EQ(cause_labels(setup, seen), "control plane lost");
  wire::RegionHealthVerdict verdict;
  verdict.votes = {{"us", wire::RegionHealthState::kUp, ""}, {"ap", wire::RegionHealthState::kUp, ""}};
  seen.verdict = verdict;
  EXPECT_EQ(cause_labels(setup, seen), "fault not detected");
  FaultEvidence repeating = seen;
  repeating.pause_us = 15 * kSecondUs;
  EXPECT_EQ(cause_labels(setup, repeating), "short outages");
  verdict.votes[0] = {"us", wire::RegionHealthState::kDead, "us-1: no answer"};
  seen.verdict = verdict;
  EXPECT_EQ(cause_labels(setup, seen), "no majority");
  EXPECT_NE(diagnose_failures(setup, seen).causes[0].why.find("1 of 2 votes found it down (us-1: no answer)"),
            std::string::npos);
  seen.verdict_us = 2 * kSecondUs;
  EXPECT_EQ(cause_labels(setup, seen), "DNS did not change");
  seen.answer_us = 3 * kSecondUs;
  EXPECT_EQ(cause_labels(setup, seen), "DNS answers disagree");
  seen.answer_us = seen.verdict_us = seen.fault_us - kSecondUs;
  EXPECT_EQ(cause_labels(setup, seen), "detection time");
  seen.fails_elsewhere = true;
  EXPECT_EQ(cause_labels(setup, seen), "origin stays in use");
  seen.fault_us = 10 * kSecondUs;
  EXPECT_EQ(cause_labels(setup, seen), "fault too short");
  setup.has_health = false;
  EXPECT_EQ(cause_labels(setup, lasting_errors()), "no health checks");
}

TEST(DrillDiagnosis, RecoveryIsAttributedToTheLongerOfDetectionAndTtl) {
  FaultEvidence seen = harmless_fault();
  seen.last_failure_us = 12 * kSecondUs;
  seen.verdict_us = 2 * kSecondUs;
  EXPECT_EQ(cause_labels(sound_setup(), seen), "cached DNS answers");
  seen.verdict_us = 7 * kSecondUs;
  seen.stale_last_failure_us = seen.fault_us;
  EXPECT_EQ(cause_labels(sound_setup(), seen), "detection time, TTL ignored");
}

TEST(DrillDiagnosis, OnlyAReactionThatPrecedesTheEndOfTheErrorsExplainsIt) {
  for (const auto reaction : {&FaultEvidence::verdict_us, &FaultEvidence::answer_us}) {
    FaultEvidence seen = harmless_fault(Fault::kNetwork);
    seen.*reaction = 9 * kSecondUs;
    seen.last_failure_us = 12 * kSecondUs;
    EXPECT_EQ(cause_labels(sound_setup(), seen), "detection time");
    seen.last_failure_us = 4 * kSecondUs;
    EXPECT_EQ(cause_labels(sound_setup(), seen), "ended without failover");
  }
}

TEST(DrillDiagnosis, RecommendsNoStricterProbesWhereNoneWouldHelp) {
  FaultEvidence seen = lasting_errors(Fault::kNetwork);
  seen.problems = {"region-in-doubt"};
  EXPECT_EQ(cause_labels(sound_setup(), seen), "fault not detected");
  seen.verdict->votes = {{"us", wire::RegionHealthState::kUp, ""}};
  EXPECT_EQ(cause_labels(sound_setup(), seen), "only clients fail");
  seen.is_everywhere = true;
  EXPECT_EQ(cause_labels(sound_setup(), seen), "fault in every region");
}

TEST(DrillEvidence, FailuresInTheRegionOfAFurtherFaultAreExplainedByThatFault) {
  SmallDrill drill;
  drill.fail_all(1, 10 * kSecondUs, 16 * kSecondUs, RequestOutcome::kServerError);
  const std::vector<TimelineEvent> events = {
      {11 * kSecondUs, "verdict", "eu-west is dead", 0, FailoverStep::kFaultFound, "eu-west"},
      {14 * kSecondUs, "verdict", "ap is ill", 0, FailoverStep::kFaultFound, "ap"}};
  EXPECT_EQ(cause_labels(sound_setup(), collect_evidence(small_world(), drill.record, events)),
            "fetches rerouted");
  drill.record.further_faults = {{"brownout", "ap"}};
  drill.record.further_regions = {kOther};
  const FaultEvidence seen = collect_evidence(small_world(), drill.record, events);
  EXPECT_FALSE(seen.is_everywhere);
  EXPECT_TRUE(diagnose_failures(sound_setup(), seen).causes.at(0).why.starts_with("Detection took 4 s."));
  drill.fail_all(0, 10 * kSecondUs, 16 * kSecondUs, RequestOutcome::kServerError);
  EXPECT_TRUE(collect_evidence(small_world(), drill.record, events).is_everywhere);
}

TEST(DrillDiagnosis, IllRegionIsBlamedOnCapacityOnlyIfThatIsShort) {
  auto setup = sound_setup();
  FaultEvidence seen = lasting_errors(Fault::kBrownout);
  wire::RegionHealthVerdict verdict;
  verdict.state = wire::RegionHealthState::kIll;
  seen.verdict = verdict;
  seen.verdict_us = 3 * kSecondUs;
  EXPECT_EQ(cause_labels(setup, seen), "gradual move");
  setup.regions[0].excess = 10;
  EXPECT_EQ(cause_labels(setup, seen), "ill region keeps clients");
  seen.false_recoveries = 1;
  EXPECT_EQ(cause_labels(setup, seen), "unstable verdict");
}

TEST(DrillEvidence, PartialFailuresCountUntilTheLastOne) {
  SmallDrill drill;
  std::size_t count = 0;
  drill.change(0, 10 * kSecondUs, 20 * kSecondUs, [&](RequestSample& sample) {
    if (++count % 2 == 0) sample.outcome = RequestOutcome::kNoConnection;
  });
  const FaultEvidence seen = collect_evidence(small_world(), drill.record, {});
  EXPECT_FALSE(seen.has_recovered);
  EXPECT_EQ(seen.last_failure_us, 10 * kSecondUs);
  EXPECT_EQ(seen.last_outcome, RequestOutcome::kNoConnection);
  EXPECT_FALSE(seen.fails_elsewhere);
}

TEST(DrillEvidence, RareFailuresThatContinueAreNoRecovery) {
  for (std::int64_t period_us = kSecondUs; period_us <= 8 * kSecondUs; period_us += kSecondUs / 2) {
    for (const std::int64_t end_us : {35 * kSecondUs, 70 * kSecondUs}) {
      SmallDrill drill;
      drill.record.samples.clear();
      drill.record.fault_us = 0;
      drill.record.heal_us = drill.record.end_us = 70 * kSecondUs;
      for (std::int64_t at_us = 0; at_us < end_us; at_us += period_us)
        drill.record.samples.push_back({0, 20'000, at_us, kHome, kNoRegion, RequestOutcome::kTimedOut, true});
      const FaultEvidence seen = collect_evidence(small_world(), drill.record, {});
      EXPECT_EQ(seen.has_recovered, end_us < drill.record.heal_us) << period_us;
      EXPECT_GE(seen.last_failure_us, end_us - period_us) << period_us;
    }
  }
}

TEST(DrillEvidence, ThePauseOfARepeatingFaultIsNoRecovery) {
  for (std::int64_t fault_s = 45; fault_s <= 85; ++fault_s) {
    for (const bool has_failed_over : {false, true}) {
      SmallDrill drill;
      drill.record.dimensions = "on=5s,off=15s";
      drill.record.samples.clear();
      drill.record.fault_us = 0;
      drill.record.heal_us = drill.record.end_us = fault_s * kSecondUs;
      for (std::int64_t at_us = 0; at_us < (has_failed_over ? 25 : fault_s) * kSecondUs;
           at_us += kSecondUs / 10) {
        if (at_us % (20 * kSecondUs) < 5 * kSecondUs)
          drill.record.samples.push_back(
              {0, 20'000, at_us, kHome, kNoRegion, RequestOutcome::kTimedOut, true});
      }
      EXPECT_EQ(collect_evidence(small_world(), drill.record, {}).has_recovered, has_failed_over) << fault_s;
    }
  }
}

TEST(DrillEvidence, IgnoresOneLateFailureAndClientsWithOldAnswers) {
  SmallDrill drill;
  drill.record.clients[1].kind = ClientKind::kStaleDns;
  drill.fail_all(0, 10 * kSecondUs, 12 * kSecondUs, RequestOutcome::kTimedOut);
  drill.fail_all(0, 19 * kSecondUs, 19 * kSecondUs + 1, RequestOutcome::kTimedOut);
  drill.fail_all(1, 10 * kSecondUs, 20 * kSecondUs, RequestOutcome::kTimedOut);
  const FaultEvidence seen = collect_evidence(
      small_world(), drill.record,
      {{5 * kSecondUs, "verdict", "eu-west is ill", 0, FailoverStep::kFaultFound, "eu-west"},
       {11 * kSecondUs, "verdict", "eu-west is dead", 0, FailoverStep::kFaultFound, "eu-west"}});
  EXPECT_TRUE(seen.has_recovered);
  EXPECT_EQ(seen.last_failure_us, 2 * kSecondUs);
  EXPECT_EQ(seen.stale_last_failure_us, 10 * kSecondUs);
  EXPECT_EQ(seen.verdict_us, kSecondUs);
}

LabDeployment setup_with_load(const std::string& load) {
  const auto fleet = config::parse_fleet_config(
      "steering: { ttl: 5s, load: " + load +
          " }\nhealth: { fall: 2 }\nregions:\n"
          "  - { name: eu, country: DE, capacity: 1000, addresses: [192.0.2.1] }\n"
          "  - { name: us, country: US, capacity: 1000, addresses: [192.0.2.2] }\n"
          "sites: [ { name: shop, hosts: [shop.test], origins: [ { url: \"http://192.0.2.9\" } ] } ]\n",
      "fleet.yaml");
  const auto world = wire::Json::parse(R"({"regions": [{"name": "eu"}, {"name": "us"}]})");
  return make_lab_deployment(world.value(), &fleet.value());
}

TEST(DrillSetup, LossOfARegionNamesSitesThatWereNotDrilled) {
  const auto fleet = config::parse_fleet_config(
      "regions: [ { name: eu, country: DE }, { name: us, country: US } ]\n"
      "site_defaults: { origins: [ { url: \"http://192.0.2.9\" } ] }\n"
      "sites:\n  - { name: shop, hosts: [shop.test] }\n"
      "  - { name: bank, hosts: [bank.test], serve_from: { countries: [DE] } }\n",
      "fleet.yaml");
  ASSERT_TRUE(fleet) << fleet.error().context;
  const auto world = wire::Json::parse(R"({"regions": [{"name": "eu"}, {"name": "us"}]})");
  const auto setup = make_lab_deployment(world.value(), &*fleet);
  FaultEvidence seen;
  seen.region = "us";
  EXPECT_TRUE(diagnose_failures(setup, seen).causes.empty());
  seen.region = "eu";
  EXPECT_EQ(diagnose_failures(setup, seen).causes.at(0).why,
            "Without eu, 1 site would have no region: bank.");
  // A network fault takes a region away only if the measurements say so.
  seen.fault = Fault::kNetwork;
  EXPECT_TRUE(diagnose_failures(setup, seen).causes.empty());
  for (const RequestOutcome outcome : {RequestOutcome::kNoConnection, RequestOutcome::kServerError}) {
    SmallDrill drill;
    drill.fail_all(0, 11 * kSecondUs, 20 * kSecondUs, outcome);
    drill.fail_all(1, 11 * kSecondUs, 20 * kSecondUs, outcome);
    EXPECT_EQ(collect_evidence(small_world(), drill.record, {}).closed_regions,
              outcome == RequestOutcome::kNoConnection ? RegionNames{"eu-west"} : RegionNames());
  }
  seen.closed_regions = {"eu"};
  EXPECT_EQ(cause_labels(setup, seen), "sites without a region!");
}

TEST(DrillDiagnosis, AnyFaultThatMovesClientsNeedsSpareCapacity) {
  FaultEvidence seen = harmless_fault(Fault::kBrownout);
  auto setup = sound_setup();
  setup.regions[0].excess = 10;
  EXPECT_EQ(cause_labels(setup, seen), "");
  seen.answer_us = kSecondUs;
  EXPECT_EQ(cause_labels(setup, seen), "too little spare capacity");
}

TEST(DrillSetup, ComputesExcessLoadFromTheSteeringPlan) {
  EXPECT_FALSE(detect_failover_capacity_gap(setup_with_load("900"), "eu"));
  const auto setup = setup_with_load("1500");
  EXPECT_NEAR(setup.regions[0].excess, 500, 1);
  EXPECT_TRUE(detect_failover_capacity_gap(setup, "eu"));
  EXPECT_TRUE(detect_too_few_health_observers(setup));
  EXPECT_EQ(max_failover_time_ms(setup, Fault::kKill, 3000), 6100 + 2000 + 5000 + 3000);
}

}  // namespace
}  // namespace meridian::drill
