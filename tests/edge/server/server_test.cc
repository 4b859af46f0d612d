#include "edge/server/server.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <unistd.h>

#include <memory>
#include <string>

#include "tests/edge/live_edge.h"

namespace meridian::edge {
namespace {

class ServerLifecycle : public testing::Test {
 protected:
  // `keys` are further top-level keys of the configuration file.
  void configure(const std::string& keys, int port = 0) {
    text_ = "listen:\n  - address: 127.0.0.1:" + std::to_string(port) + "\n" + keys +
            "sites:\n  - name: shop\n    hosts: ['*']\n    origins:\n      - url: " + origin_.url() + "\n";
  }
  Result<std::unique_ptr<Server>> start() {
    return Server::start(
        *loop_, [this] { return config::parse_edge_config(text_, "test"); }, {}, [](const std::string&) {});
  }
  static live::Client request(const Server& server) { return {server.listeners().addresses().front(), "/"}; }

  live::Origin origin_{[](const std::string&) { return live::response("200 OK", "", "body"); }};
  const std::unique_ptr<EventLoop> loop_ = *EventLoop::create();
  std::string text_;
};

TEST_F(ServerLifecycle, StartThatFailsAtAnyStepReturnsTheError) {
  const auto expect_failure = [this](const std::string& mention) {
    const auto server = start();
    ASSERT_FALSE(server);
    EXPECT_THAT(server.error().context, testing::HasSubstr(mention));
  };
  configure("no_such_key: 1\n");
  expect_failure("no_such_key");
  configure("access_log: {path: /proc/access.log}\n");
  expect_failure("/proc");
  // The listeners are opened last, when the cache and the workers exist.
  int port = 0;
  const int occupant = live::listen_socket(port);
  configure("workers: 2\n", port);
  expect_failure(std::to_string(port));
  ::close(occupant);
}

TEST_F(ServerLifecycle, ReloadComparesRestartKeysWithTheStart) {
  configure("workers: 1\n");
  const auto server = start();
  ASSERT_TRUE(server);
  configure("workers: 2\n");
  for (int i = 0; i < 2; ++i) {
    ASSERT_TRUE((*server)->reload());
    EXPECT_THAT((*server)->keys_needing_restart(), testing::ElementsAre("workers"));
  }
  configure("workers: 1\n");
  ASSERT_TRUE((*server)->reload());
  EXPECT_THAT((*server)->keys_needing_restart(), testing::IsEmpty());
}

TEST_F(ServerLifecycle, DrainFinishesRunningRequestsAndRefusesReloads) {
  configure("workers: 2\n");
  const auto server = start();
  ASSERT_TRUE(server);
  origin_.close_gate();
  int completions = 0;
  {
    live::Client client = request(**server);
    ASSERT_TRUE(origin_.wait_asked(1));
    (*server)->drain([&] {
      ++completions;
      loop_->stop();
    });
    EXPECT_FALSE((*server)->reload());
    EXPECT_EQ(completions, 0);
    origin_.open_gate();
    EXPECT_EQ(client.get().body, "body");
  }
  loop_->run();
  EXPECT_EQ(completions, 1);
}

TEST_F(ServerLifecycle, DestructionAbortsRunningRequests) {
  configure("workers: 2\n");
  auto server = start();
  ASSERT_TRUE(server);
  origin_.close_gate();
  live::Client client = request(**server);
  ASSERT_TRUE(origin_.wait_asked(1));
  server->reset();
  EXPECT_NE(client.get().status, 200);
}

}  // namespace
}  // namespace meridian::edge
