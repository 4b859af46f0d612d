#include "lib/recovery/messages.h"

#include <gtest/gtest.h>

#include <random>

namespace meridian::recovery {
namespace {

TEST(RecoveryMessages, RandomMessagesSurviveRoundTripAndTruncatedOnesAreRejected) {
  std::mt19937_64 random(1);
  for (int i = 0; i < 200; ++i) {
    HoldReport report{{random(), random(), random(), random(), random() % 2, 0}, "", Records()};
    HoldAnswer answer{random() % 2 == 0, random(), random()};
    for (std::uint64_t left = random() % 4; left > 0; --left) {
      const std::string key(random() % 4, static_cast<char>(random() % 128));
      report.records->emplace(key, key + key);
      answer.released.insert(key);
    }
    report.digest = digest_of(*report.records);
    const std::string text = serialize(report);
    EXPECT_EQ(*parse_hold_report(text), report);
    EXPECT_EQ(*parse_hold_answer(serialize(answer)), answer);
    EXPECT_FALSE(parse_hold_report(text.substr(0, random() % text.size())));
    report.records->emplace("unlisted", "");
    EXPECT_FALSE(parse_hold_report(serialize(report)));
  }
}

TEST(RecoveryMessages, MalformedMarksAreRejected) {
  for (const char* const text :
       {"", "1.2.3.4.5", "1.2.3.4.5.6.", "1.2.3.4.5.-6", "1.2.3.4.5.06", "1..3.4.5.6"})
    EXPECT_FALSE(parse_history_mark(text)) << text;
}

}  // namespace

}  // namespace meridian::recovery
