#include "control-plane/drill/all/random_trials.h"

#include <gtest/gtest.h>

#include "config/schema/network_fault.h"
#include "tests/control-plane/drill/setups.h"

namespace meridian::drill {
namespace {

std::string drawn_commands(std::uint64_t seed, std::size_t count) {
  DrillOptions plan;
  plan.own_lab.fleet = "Bob's fleet.yaml";
  std::string text;
  for (const FailureTrial& trial : draw_failure_trials(sound_setup(), plan, seed, count)) {
    EXPECT_TRUE(config::parse_network_fault(trial.dimensions)) << trial.dimensions;
    text.append(trial.replay_command).append("\n");
  }
  return text;
}

TEST(DrillRandomTrials, LongerSearchBeginsWithTheFailuresOfAShorterOne) {
  EXPECT_TRUE(drawn_commands(7, 20).starts_with(drawn_commands(7, 5)));
  EXPECT_NE(drawn_commands(7, 5), drawn_commands(8, 5));
}

TEST(DrillRandomTrials, FaultsAreValidAndUseEveryDimension) {
  const std::string text = drawn_commands(1, 1000);
  for (const char* part :
       {"at=", "direction=", "packets=", "towards=", "protocol=", "port=", "family=", "larger-than=", "loss=",
        "delay=", "reject=", "--with edge-hang:", "--fleet 'Bob'\\''s fleet.yaml'"})
    EXPECT_NE(text.find(part), text.npos) << part;
  EXPECT_EQ(text.find("control-kill:us"), text.npos) << "us has no control node";
}

}  // namespace
}  // namespace meridian::drill
