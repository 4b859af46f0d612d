#include "edge/limits/connection_share.h"

#include <gtest/gtest.h>

#include <random>
#include <vector>

namespace meridian::edge::limits {
namespace {

TEST(ConnectionShare, HangingSitesUseMostConnectionsButNeverAll) {
  config::EdgeConfig config;
  for (unsigned seed = 0; seed < 100; ++seed) {
    SCOPED_TRACE(seed);
    std::mt19937_64 random(seed);
    const std::uint64_t workers = 1 + random() % 4;
    const std::uint64_t capacity = 1000 + random() % 2000;
    const std::uint64_t sockets = seed % 2;  // odd seeds exhaust the descriptors
    config.limits.connections = sockets == 0 ? static_cast<unsigned>(capacity) : 0;
    std::atomic<std::uint64_t> open = random() % (capacity / 3);
    ConnectionShare share;
    share.attach(open, workers, sockets == 0 ? 1'000'000 : static_cast<int>(capacity * 4 / 3));
    std::vector<ConnectionShare::Usage> sites(1 + random() % 8);
    for (std::uint64_t i = 0; i < capacity; ++i) {
      ConnectionShare::Usage& site = sites[random() % sites.size()];
      if (!share.admits(site, config)) continue;
      open += workers;
      for (ConnectionShare::Usage* usage : {&site, &share.total()}) {
        ++usage->requests;
        usage->origin_sockets += sockets;
      }
    }
    const std::uint64_t used = open + share.total().origin_sockets * workers;
    EXPECT_GT(used, capacity * 3 / 4);
    EXPECT_LT(used, capacity);
    EXPECT_TRUE(share.is_short(config));
    EXPECT_TRUE(share.admits({3, 3}, config));
  }
}

TEST(ConnectionShare, IdleClientsAndMultiplexedRequestsCauseNoRefusal) {
  config::EdgeConfig config;
  config.limits.connections = 1000;
  std::atomic<std::uint64_t> open = 1000;
  ConnectionShare share;
  share.attach(open, 1, 1'000'000);
  share.total().requests = 200;
  EXPECT_TRUE(share.admits(share.total(), config));
  share.total().requests = 5000;
  EXPECT_FALSE(share.admits(share.total(), config));
  open = 50;
  EXPECT_TRUE(share.admits(share.total(), config));
}

}  // namespace
}  // namespace meridian::edge::limits
