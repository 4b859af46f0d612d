#include "lib/probe/origin_reachability_check.h"

#include <gtest/gtest.h>

#include "tests/lib/net/harness.h"

namespace meridian::probe {
namespace {

TEST(OriginCheck, KnowsWhereAnOriginIs) {
  const std::pair<std::string_view, OriginReachabilityCheck::Server> cases[] = {
      {"http://app.example", {"app.example", 80}},
      {"https://app.example/shop", {"app.example", 443}},
      {"http://192.0.2.1:3000", {"192.0.2.1", 3000}},
      {"https://[2001:db8::1]:8443/", {"2001:db8::1", 8443}},
      {"http://_http._tcp.app.example", {"_http._tcp.app.example", 0}},
      {"http://_http._tcp.app.example:81", {"_http._tcp.app.example", 81}},
      {"app.example", {}},
  };
  for (const auto& [url, server] : cases)
    EXPECT_EQ(OriginReachabilityCheck::parse_origin_url(url), server) << url;
}

TEST(OriginCheck, OnlyAnOriginThatHasAnsweredIsAReference) {
  const auto loop = test::make_loop();
  std::optional<ListenSocket> socket = std::move(*ListenSocket::open(*SocketAddress::parse("127.0.0.1:0")));
  OriginReachabilityCheck check(*loop);
  check.configure({"http://" + socket->address().to_string()}, Resolver::create(*loop, {}), 60'000);
  EXPECT_TRUE(check.references().empty());
  ASSERT_TRUE(test::drive(*loop, [&] {
    check.discover_if_due();
    return !check.references().empty();
  }));
  EXPECT_EQ(check.references()[0]->path.losses(), 0);
  socket.reset();
  check.check();
  EXPECT_TRUE(test::drive(*loop, [&] { return check.references()[0]->path.losses() == 1; }));
}

class SilentNetwork final : public StreamConnector {
 public:
  std::unique_ptr<AsyncOperation> connect(EventLoop&, const SocketAddress&, const ConnectOptions&,
                                          ConnectCallback) override {
    ++attempts;
    return std::make_unique<AsyncOperation>();
  }
  int attempts = 0;
};

// A sanitizer sees what is used after its end.
TEST(OriginCheck, MayEndWhileItAsks) {
  ManualClock clock;
  SilentNetwork network;
  const auto loop = EventLoop::create(clock, network).value();
  OriginReachabilityCheck check(*loop);
  check.configure({"http://origin.localhost"}, Resolver::create(*loop, {}), 100);
  for (const int attempts : {2, 4}) {  // for each time two addresses
    ASSERT_TRUE(test::drive(*loop, [&] {
      clock.advance_ms(50);
      check.discover_if_due();
      return network.attempts == attempts;
    }));
    clock.advance_ms(OriginReachabilityCheck::kTimeoutMs);
  }
}

}  // namespace
}  // namespace meridian::probe
