#include "edge/control/live_traffic_query_responder.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <memory>
#include <utility>

#include "lib/net/socket/listener.h"
#include "tests/lib/net/harness.h"

namespace meridian::edge {
namespace {

// A control node that keeps the answers of edges.
class AskingNode {
 public:
  explicit AskingNode(EventLoop& loop)
      : socket_(ListenSocket::open(SocketAddress::from_ip("127.0.0.1", 0).value()).value()),
        listener_(loop, socket_, nullptr, [this](std::unique_ptr<Stream> stream) {
          peers_.push_back(std::make_unique<meridian::test::Peer>(std::move(stream)));
        }) {}
  std::string url() const { return "http://" + socket_.address().to_string(); }

  // Answers what has come.
  void turn() {
    std::erase_if(peers_, [this](const std::unique_ptr<meridian::test::Peer>& peer) { return take(*peer); });
  }

  int status = 200;
  std::vector<std::string> targets;
  std::vector<live::LiveQueryResult> answers;

 private:
  // True: it is answered.
  bool take(meridian::test::Peer& peer) {
    const std::string& all = peer.received();
    const std::size_t body = all.find("\r\n\r\n");
    if (body == std::string::npos) return false;
    const auto answer = live::parse_query_result(all.substr(body + 4));
    if (!answer) return false;
    targets.push_back(all.substr(0, all.find(" HTTP")));
    answers.push_back(*answer);
    peer.send("HTTP/1.1 " + std::to_string(status) + " X\r\nConnection: close\r\nContent-Length: 0\r\n\r\n");
    return true;
  }

  ListenSocket socket_;
  std::vector<std::unique_ptr<meridian::test::Peer>> peers_;
  Listener listener_;
};

// Workers that have answered some requests each time they are asked.
class Workers final : public live::LiveQueryRunner {
 public:
  void set_queries(const live::ActiveQueries& questions) override { asked = questions; }
  void collect_results(EventLoop& loop, Done done) override {
    std::vector<live::PartialQueryResult> parts;
    for (const auto& question : asked) {
      parts.emplace_back(question->query, 1);
      for (; requests > 0; --requests) {
        if (parts.back().lines.count_and_sample_request()) parts.back().lines.store_line({0, "{}"});
      }
    }
    loop.post([done = std::move(done), parts = std::move(parts)] { done(parts); });
  }

  live::ActiveQueries asked;
  int requests = 0;
};

class QuestionLinkTest : public testing::Test {
 protected:
  static std::string questions(const std::vector<std::string>& ids) {
    std::vector<live::LiveQuery> all;
    for (const std::string& id : ids)
      all.push_back({std::string(15, '0') + id, std::nullopt, {{"status", "5xx"}}, 10});
    return serialize(all);
  }
  bool drive(const std::function<bool()>& done) {
    return meridian::test::drive(*loop_, [&] {
      clock_.advance_ms(1);
      node_.turn();
      return done();
    });
  }
  void pass_ms(std::int64_t ms) {
    const std::int64_t end_ms = clock_.mono_ms() + ms;
    EXPECT_TRUE(drive([&] { return clock_.mono_ms() >= end_ms; }));
  }
  // Waits for the next answer.
  live::LiveQueryResult answer() {
    const std::size_t before = node_.answers.size();
    EXPECT_TRUE(drive([&] { return node_.answers.size() > before; }));
    return node_.answers.back();
  }

  ManualClock clock_;
  const std::unique_ptr<EventLoop> loop_ = meridian::test::make_loop(clock_);
  const std::unique_ptr<Resolver> resolver_ = Resolver::create(*loop_, {});
  AskingNode node_{*loop_};
  const std::unique_ptr<ControlNodeClients> servers_ =
      ControlNodeClients::create(
          *loop_, *resolver_,
          {std::make_shared<ControlNodeAddresses>(std::vector{node_.url()}), nullptr, "fra-1"})
          .value();
  Workers workers_;
  LiveTrafficQueryResponder link_{*loop_, *servers_, workers_, {.max_queries = 2}};
};

TEST_F(QuestionLinkTest, AnswersUntilTheNodeNoLongerAsks) {
  link_.update_queries(0, questions({"1"}));
  ASSERT_EQ(workers_.asked.size(), 1U);
  EXPECT_EQ(answer().requests, 0U) << "the first answer says that this edge answers";
  EXPECT_EQ(node_.targets.back(), "POST /v1/edges/self/answers/0000000000000001");
  workers_.requests = 25;
  const live::LiveQueryResult lines = answer();
  EXPECT_EQ(lines.requests, 25U);
  EXPECT_EQ(lines.lines.size(), 10U);
  const auto asked = workers_.asked;
  link_.update_queries(0, questions({"1"}));
  EXPECT_EQ(workers_.asked, asked) << "a question that goes on is the same one";
  link_.update_queries(0, "");
  EXPECT_TRUE(workers_.asked.empty());
}

TEST_F(QuestionLinkTest, EndsSoonAfterTheNodeHasGone) {
  link_.update_queries(0, questions({"1"}));
  pass_ms(9000);
  EXPECT_EQ(workers_.asked.size(), 1U);
  link_.update_queries(0, questions({"1"}));
  pass_ms(9000);
  EXPECT_EQ(workers_.asked.size(), 1U) << "it was heard again";
  pass_ms(2000);
  EXPECT_TRUE(workers_.asked.empty());
}

TEST_F(QuestionLinkTest, WhatANodeDidNotTakeCountsLater) {
  link_.update_queries(0, questions({"1"}));
  answer();
  node_.status = 503;
  workers_.requests = 7;
  EXPECT_EQ(answer().requests, 7U);
  node_.status = 204;
  workers_.requests = 30;
  const live::LiveQueryResult later = answer();
  EXPECT_EQ(later.requests, 37U);
  EXPECT_EQ(later.lines.size(), 10U);
}

TEST_F(QuestionLinkTest, EndsAtOnceWhenTheViewerHasGone) {
  node_.status = 404;
  link_.update_queries(0, questions({"1", "2"}));
  EXPECT_TRUE(drive([&] { return workers_.asked.empty(); }));
}

TEST_F(QuestionLinkTest, TellsWhyItDoesNotAnswer) {
  link_.update_queries(0, questions({"1", "2", "3"}));
  EXPECT_EQ(workers_.asked.size(), 2U);
  EXPECT_TRUE(drive([&] { return node_.answers.size() >= 3; }));
  const auto refused =
      std::count_if(node_.answers.begin(), node_.answers.end(), [](const live::LiveQueryResult& each) {
        return each.problem == "this edge already answers 2 questions";
      });
  EXPECT_EQ(refused, 1);
  EXPECT_EQ(link_.rejected_queries(), 1U);
  // Of a later version.
  link_.update_queries(0, R"({"questions":[{"id":"0000000000000004","ask":"traces","filter":{},"most":1}]})");
  EXPECT_NE(answer().problem.find("ask"), std::string::npos);
  link_.update_queries(0, "[]");
  EXPECT_TRUE(workers_.asked.empty());
}

}  // namespace
}  // namespace meridian::edge
