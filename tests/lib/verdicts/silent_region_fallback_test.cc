#include "lib/verdicts/silent_region_fallback.h"

#include <gtest/gtest.h>

namespace meridian::verdicts {
namespace {

TEST(SilentRegionFallback, OnlyARegionThatMayBeAliveReplacesOneThatKeepsRefusingOrFailsFromInside) {
  using enum wire::RegionHealthState;
  for (unsigned flags = 0; flags < 128; ++flags) {
    const auto has = [flags](unsigned bit) { return (flags >> bit & 1) != 0; };
    const bool lasts = has(0), us_refuses = has(1), eu_is_silent = has(2), has_one_witness = has(3);
    const bool was_reached = has(4), is_uninterrupted = has(5), is_witness_in_us = has(6);
    const std::string witness = is_witness_in_us ? "us" : "office";
    const wire::RegionHealthVote refusal{witness, kDead, "no answer: Connection refused"};
    const wire::RegionHealthVote timeout{witness, kDead, "no answer: did not accept the connection in time"};
    std::vector<wire::RegionHealthVerdict> verdicts = {
        {"eu", kDead, {}, 0, std::vector(has_one_witness ? 1 : 2, eu_is_silent ? timeout : refusal)},
        {"us", kDead, {}, 0, {us_refuses ? refusal : timeout}}};
    SilentRegionFallback fallback;
    for (std::int64_t now_ms = 0; now_ms < (lasts ? 15'000 : 8000); now_ms += 200) {
      const bool are_all_dead = is_uninterrupted || now_ms != 6000;
      fallback.update(are_all_dead ? verdicts : decltype(verdicts)(), are_all_dead, now_ms);
    }
    fallback.apply({was_reached ? "eu" : "ap"}, verdicts);
    const bool is_replaced = lasts && is_uninterrupted && (us_refuses || is_witness_in_us) && eu_is_silent &&
                             has_one_witness && was_reached;
    EXPECT_EQ(verdicts[0].state, is_replaced ? kIll : kDead) << flags;
    EXPECT_EQ(verdicts[1].state, kDead) << flags;
  }
}

TEST(SilentRegionFallback, ClientsThatHaveLeftARefusingRegionAreNotSentBack) {
  using enum wire::RegionHealthState;
  const wire::RegionHealthVerdict silent{
      "eu", kDead, {}, 0, {{"us", kDead, "no answer: did not connect in time"}}};
  const wire::RegionHealthVerdict refusing{
      "us", kDead, {}, 0, {{"us", kDead, "no answer: Connection refused"}}};
  for (const bool has_refused_first : {false, true}) {
    std::vector verdicts = {silent, refusing};
    SilentRegionFallback fallback;
    fallback.update({has_refused_first ? refusing : silent}, false, 0);
    fallback.update(verdicts, true, 200);
    fallback.apply({"eu", "us"}, verdicts);
    EXPECT_EQ(verdicts[0].state, has_refused_first ? kIll : kDead);
  }
}

TEST(SilentRegionFallback, ARegionThatHasNeverServedIsTheLastChoice) {
  using enum wire::RegionHealthState;
  for (unsigned flags = 0; flags < 16; ++flags) {
    const bool are_all_dead = (flags & 1) != 0, is_us_new = (flags & 2) != 0, is_eu_new = (flags & 4) != 0;
    const wire::RegionHealthVote vote{"office", kDead,
                                      (flags & 8) != 0 ? "no answer: Connection refused" : "no answer"};
    std::vector<wire::RegionHealthVerdict> verdicts = {{"eu", kDead, {}, 0, {vote}},
                                                       {"us", kDead, {}, 0, {vote}}};
    verdicts[0].is_new = is_eu_new;
    verdicts[1].is_new = is_us_new;
    SilentRegionFallback fallback;
    fallback.update(verdicts, are_all_dead, 0);
    fallback.apply({"eu", "us"}, verdicts);
    EXPECT_EQ(verdicts[0].state, are_all_dead && is_us_new && !is_eu_new ? kIll : kDead) << flags;
    EXPECT_EQ(verdicts[1].state, are_all_dead && is_eu_new && !is_us_new ? kIll : kDead) << flags;
  }
}

}  // namespace
}  // namespace meridian::verdicts
