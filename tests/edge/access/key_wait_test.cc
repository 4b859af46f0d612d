#include "edge/access/key_wait.h"

#include <gtest/gtest.h>

#include <memory>
#include <vector>

#include "lib/base/clock.h"

namespace meridian::edge {
namespace {

class KeyWaitTest : public testing::Test {
 protected:
  using Outcome = KeyWaitList::FetchOutcome;
  using Status = KeyWait::Status;

  std::unique_ptr<KeyWait> make_wait() {
    return std::make_unique<KeyWait>(*loop_, [this] { ++wakes_; });
  }
  Status start(KeyWait& wait, std::uint64_t key_id_hash = 0, std::uint64_t client = 0) {
    return wait.wait_for({source_, {}, key_id_hash}, client);
  }
  void end_fetch(Outcome outcome) {
    source_->wait_list().end_fetch(outcome, loop_->now_ms());
    loop_->run_once_simulated();
  }
  // Returns the status of a new request, and then runs a fetch that brings no key.
  Status request_absent_key(std::uint64_t key_id_hash, std::uint64_t client = 0) {
    const std::unique_ptr<KeyWait> wait = make_wait();
    const Status status = start(*wait, key_id_hash, client);
    EXPECT_TRUE(source_->wait_list().is_fetch_wanted());
    source_->wait_list().begin_fetch();
    end_fetch(Outcome::kNoNewKeys);
    return status;
  }
  void advance(std::int64_t ms) {
    clock_.advance_ms(ms);
    loop_->run_once_simulated();
  }

  ManualClock clock_;
  const std::unique_ptr<EventLoop> loop_ = EventLoop::create(clock_).value();
  const std::shared_ptr<AuthKeySource> source_ =
      std::make_shared<AuthKeySource>(AuthKeySource::Location{AuthKeySource::Kind::kUrl, "https://a.test/"});
  int wakes_ = 0;
};

TEST_F(KeyWaitTest, RequestThatArrivesDuringAFetchWaitsForTheNextOne) {
  const std::unique_ptr<KeyWait> wait = make_wait();
  source_->wait_list().begin_fetch();
  ASSERT_EQ(start(*wait), Status::kWaiting);
  end_fetch(Outcome::kNoNewKeys);
  EXPECT_EQ(wakes_, 0);
  source_->wait_list().begin_fetch();
  end_fetch(Outcome::kNoNewKeys);
  EXPECT_EQ(wakes_, 1);
  EXPECT_EQ(start(*wait), Status::kFutile);
}

TEST_F(KeyWaitTest, WaitEndsWithTheBudget) {
  const std::unique_ptr<KeyWait> wait = make_wait();
  ASSERT_EQ(start(*wait), Status::kWaiting);
  advance(KeyWait::kBudgetMs - 1);
  EXPECT_EQ(wakes_, 0);
  advance(2);
  EXPECT_EQ(wakes_, 1);
  EXPECT_EQ(start(*wait), Status::kOverBudget);
  EXPECT_FALSE(source_->wait_list().is_fetch_wanted());
}

TEST_F(KeyWaitTest, DestroyedWaitIsNotWoken) {
  std::unique_ptr<KeyWait> wait = make_wait();
  ASSERT_EQ(start(*wait), Status::kWaiting);
  source_->wait_list().begin_fetch();
  source_->wait_list().end_fetch(Outcome::kNewKeys, 0);
  wait.reset();
  advance(KeyWait::kBudgetMs);
  EXPECT_EQ(wakes_, 0);
}

TEST_F(KeyWaitTest, NumberOfWaitingRequestsIsBounded) {
  std::vector<std::unique_ptr<KeyWait>> waits;
  waits.reserve(KeyWaitList::kMaxWaiters);
  for (std::size_t i = 0; i < KeyWaitList::kMaxWaiters; ++i)
    ASSERT_EQ(start(*waits.emplace_back(make_wait())), Status::kWaiting);
  EXPECT_EQ(start(*make_wait()), Status::kOverBudget);
  waits.pop_back();
  EXPECT_EQ(start(*make_wait()), Status::kWaiting);
}

TEST_F(KeyWaitTest, ClientIsNotHeldAgainAfterFutileFetches) {
  for (unsigned i = 0; i < KeyWaitList::kMaxFutileFetches; ++i)
    EXPECT_EQ(request_absent_key(1), Status::kWaiting);
  EXPECT_EQ(request_absent_key(1), Status::kFutile);
  EXPECT_EQ(request_absent_key(2), Status::kWaiting);
  EXPECT_EQ(request_absent_key(3), Status::kWaiting);
  EXPECT_EQ(request_absent_key(4), Status::kFutile);
  EXPECT_EQ(request_absent_key(1, 7), Status::kWaiting) << "another client";
  advance(KeyWaitList::kFutilePeriodMs);
  EXPECT_EQ(request_absent_key(1), Status::kWaiting);
}

}  // namespace
}  // namespace meridian::edge
