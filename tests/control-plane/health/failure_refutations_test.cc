#include "control-plane/health/failure_refutations.h"

#include <gmock/gmock.h>

namespace meridian::control {
namespace {

std::vector<ObserverReport> name_server_finds_eu(wire::RegionHealthState state) {
  return {{"ns", "us", std::nullopt, false, {{"eu", state, ""}}}};
}

TEST(FailureRefutations, OnlyEvidenceFromAfterTheFailureRefutesItAndThatExpires) {
  FailureRefutations refutations;
  refutations.record_reports(name_server_finds_eu(wire::RegionHealthState::kDead), 10'000);
  refutations.record_served({"eu", "us"}, 11'999, 2000);
  EXPECT_THAT(refutations.refuted_regions(12'000), testing::IsEmpty());
  refutations.record_reports(name_server_finds_eu(wire::RegionHealthState::kDead), 12'000);
  refutations.record_served({"eu", "us"}, 12'000, 2000);
  EXPECT_THAT(refutations.refuted_regions(26'999), testing::ElementsAre("eu"));
  EXPECT_THAT(refutations.refuted_regions(27'000), testing::IsEmpty());
  refutations.record_served({"us"}, 14'000, 2000);
  EXPECT_THAT(refutations.refuted_regions(14'000), testing::IsEmpty());
}

TEST(FailureRefutations, ARefutationDoesNotApplyToTheNextFailure) {
  FailureRefutations refutations;
  refutations.record_reports(name_server_finds_eu(wire::RegionHealthState::kDead), 0);
  refutations.record_served({"eu"}, 5000, 2000);
  refutations.record_reports(name_server_finds_eu(wire::RegionHealthState::kUp), 6000);
  refutations.record_reports(name_server_finds_eu(wire::RegionHealthState::kDead), 7000);
  refutations.record_served({"eu"}, 5000, 2000);
  EXPECT_THAT(refutations.refuted_regions(7000), testing::IsEmpty());
}

}  // namespace
}  // namespace meridian::control
