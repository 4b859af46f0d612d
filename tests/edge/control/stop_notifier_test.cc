#include "edge/control/stop_notifier.h"

#include <gmock/gmock.h>

#include "tests/control-plane/stepped_test.h"
#include "tests/edge/control/history.h"
#include "tests/edge/tiers/ssd/fault_disk.h"

namespace meridian::edge {
namespace {

class StopNotifierTest : public control::SteppedTest {
 protected:
  void SetUp() override {
    state_.load_stored_state();
    history_.purge("first");
    apply(history_.snapshot(1), true);
    notifier_.announce_stop(7, [this] { ++completions_; });
  }
  void apply(const wire::ControlStreamEvent& event, bool is_first = false) {
    EXPECT_TRUE(state_.apply_events({&event, 1}, is_first).all_applied);
  }
  void answer_next_notice(int status) {
    pass_until([this] { return on_response_ != nullptr; });
    ASSERT_TRUE(on_response_);
    http::ClientResponse response;
    response.status = status;
    std::exchange(on_response_, nullptr)(response);
  }

  meridian::test::FaultDisk disk_;
  meridian::test::Sink sink_;
  meridian::test::History history_;
  ControlState state_{disk_, {.folder = "d"}, sink_};
  std::string target_;
  http::HttpClient::Done on_response_;
  int completions_ = 0;
  StopNotifier notifier_{
      {*loop_, disk_, state_, "d", [] { return std::vector<std::size_t>{0}; },
       [this](std::size_t, const http::ClientRequest& request, http::HttpClient::Done done) {
         target_ = request.target;
         on_response_ = std::move(done);
         return nullptr;
       },
       [] { return true; }, [] {}}};
};

TEST_F(StopNotifierTest, RepeatsARefusedNoticeWithTheNewerPosition) {
  answer_next_notice(409);
  apply(history_.purge("second"));
  EXPECT_EQ(completions_, 0);
  answer_next_notice(200);
  EXPECT_EQ(completions_, 1);
  const std::string position = std::to_string(state_.log_cursor().to_global_seq(history_.seq()));
  EXPECT_THAT(target_, testing::EndsWith("?after=" + position + "&started_ms=7"));
}

TEST_F(StopNotifierTest, FinishesAlthoughEveryNoticeIsRefused) {
  for (int notices = 0; notices < 20 && completions_ == 0; ++notices) answer_next_notice(409);
  EXPECT_EQ(completions_, 1);
}

}  // namespace
}  // namespace meridian::edge
