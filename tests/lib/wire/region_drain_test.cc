#include "lib/wire/region_drain.h"

#include <gtest/gtest.h>

#include <random>

namespace meridian::wire {
namespace {

TEST(DrainState, SurvivesSerializationAndAnyDamageGivesOnlyNamesOfRegions) {
  for (unsigned seed = 0; seed < 2000; ++seed) {
    std::mt19937_64 random(seed);
    DrainState state{{random(), random()}};
    for (Drains* const drains : {&state.logged.regions, &state.local}) {
      while (random() % 3 != 0)
        (*drains)["r" + std::to_string(random() % 9)] = {random() % 2 == 0, random() % 2 == 0};
    }
    std::string text;
    JsonWriter writer(text);
    write(state, writer);
    EXPECT_EQ(parse_drain_state(Json::parse(text).value()), state) << text;
    text[random() % text.size()] = static_cast<char>(' ' + random() % 95);
    const Result<Json> damaged = Json::parse(text);
    if (!damaged) continue;
    for (const auto& [region, drain] : parse_drain_state(*damaged).logged.regions)
      EXPECT_EQ(region.find_first_of(" /\"{"), std::string::npos) << text;
  }
}

TEST(DrainState, ValuesOfOtherTypesAreIgnored) {
  for (const char* const text : {"[]", "7", R"({"era":"x","seq":-1,"logged":["eu"],"local":3})"})
    EXPECT_EQ(parse_drain_state(Json::parse(text).value()), DrainState()) << text;
}

}  // namespace
}  // namespace meridian::wire
