#include "lib/recovery/retained_state.h"

#include <gtest/gtest.h>

#include "lib/base/digest.h"

namespace meridian::recovery {
namespace {

class RetainedStateTest : public testing::Test {
 protected:
  std::string snapshot(const std::string& section, const std::string& records, bool is_lost = false) {
    const std::string config =
        R"({"version":1,"stable":{"version":1,"text":"","digest":")" + sha256_hex("") + "\"}}";
    const Sections used = state_.filter_snapshot({{"config", config}, {section, "[" + records + "]"}}, 1000,
                                                 is_lost ? std::optional(kAt) : std::nullopt);
    const std::string list = Records(used.begin(), used.end()).at(section);
    return list.substr(1, list.size() - 2);
  }
  std::string restore(const std::string& section, const std::string& in_fleet, const std::string& in_backup) {
    snapshot(section, in_fleet);
    return snapshot(section, in_backup, true);
  }
  std::string delta(const std::string& kind, const std::string& body) {
    const auto used = state_.filter_delta({.kind = kind, .body = body});
    return used ? used->body : "skipped";
  }
  static std::string edge(const std::string& draining, const std::string& serial) {
    return R"({"name":"e","draining":)" + draining + R"(,"serials":[")" + serial + R"("],"until_ms":)" +
           serial + "}";
  }

  static constexpr HistoryMark kAt{7, 20};
  static constexpr const char* kDead = R"({"region":"eu","state":"dead"})";
  static constexpr const char* kDrained = R"({"region":"eu","draining":true})";
  RetainedState state_;
};

TEST_F(RetainedStateTest, VerdictOfBackupWaitsForTheLeadersRecount) {
  EXPECT_EQ(restore("verdicts", "", kDead), "");
  EXPECT_FALSE(state_.apply_answer({.era = 7}, kAt, 0));
  EXPECT_EQ(snapshot("verdicts", kDead), "");
  EXPECT_TRUE(state_.apply_answer({.era = 7}, kAt, RetainedState::kVerdictHoldMs));
  EXPECT_EQ(snapshot("verdicts", kDead), kDead);
}

TEST_F(RetainedStateTest, NewVerdictReplacesHeldOne) {
  EXPECT_EQ(restore("verdicts", kDead, ""), kDead);
  const std::string ill = R"({"region":"eu","state":"ill"})";
  EXPECT_EQ(delta("verdict", ill), ill);
  EXPECT_EQ(state_.report(), nullptr);
}

TEST_F(RetainedStateTest, ReleaseWaitsForTheEntriesOfTheDecision) {
  restore("drains", kDrained, "");
  EXPECT_FALSE(state_.apply_answer({false, 7, 21, {"drains/eu"}}, kAt, 0));
  EXPECT_FALSE(state_.apply_answer({false, 8, 20, {"drains/eu"}}, kAt, 0));
  EXPECT_TRUE(state_.apply_answer({false, 7, 20, {"drains/eu"}}, kAt, 0));
}

TEST_F(RetainedStateTest, ExpiryOfBackupsDrainDoesNotEndHeldDrain) {
  restore("drains", kDrained, R"({"region":"eu","draining":true,"until_ms":5})");
  EXPECT_EQ(delta("region-drain", R"({"region":"eu","draining":false,"until_ms":5})"), "skipped");
  EXPECT_EQ(snapshot("drains", ""), kDrained);
}

TEST_F(RetainedStateTest, DrainMadeAfterRestoreAppliesToLateFollower) {
  EXPECT_NE(restore("drains", "", R"({"region":"eu","draining":true,"since_ms":2000})"), "");
}

TEST_F(RetainedStateTest, RenewalKeepsEdgeDrained) {
  EXPECT_EQ(restore("edges", edge("true", "1"), edge("false", "2")), edge("true", "2"));
  EXPECT_EQ(delta("edge", edge("false", "3")), edge("true", "3"));
}

TEST_F(RetainedStateTest, RenewalKeepsEdgeRevoked) {
  EXPECT_EQ(restore("edges", "", edge("false", "1")), "");
  EXPECT_EQ(delta("edge", edge("false", "2")), "skipped");
}

}  // namespace

}  // namespace meridian::recovery
