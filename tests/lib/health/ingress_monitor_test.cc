#include "lib/health/ingress_monitor.h"

#include <gtest/gtest.h>

#include <optional>
#include <random>

namespace meridian::health {
namespace {

// An edge whose IPv4 clients arrive at random. With `has_ipv6`, that family always works.
class RandomClients {
 public:
  explicit RandomClients(unsigned seed, bool has_ipv6 = false) : dice_(seed), has_ipv6_(has_ipv6) {}
  // Returns the first second in which the edge counts as closed.
  std::optional<int> run(int seconds, double clients_per_second, bool is_probed) {
    std::optional<int> closed_at;
    for (int second = 1; second <= seconds; ++second) {
      unprobed_seconds_ = is_probed ? 0 : unprobed_seconds_ + 1;
      totals_.is_probed_by_edges = {unprobed_seconds_ < 3, has_ipv6_};
      totals_.new_connections[{443, 1}].sampled += has_ipv6_ ? 1 : 0;
      if (clients_per_second > 0)
        totals_.new_connections[{443, 0}].sampled +=
            std::poisson_distribution<unsigned>(clients_per_second)(dice_);
      if (do_requests_arrive) totals_.requests = totals_.connections(0) + totals_.connections(1);
      monitor_.record(totals_);
      if (!closed_at && is_closed()) closed_at = second;
    }
    return closed_at;
  }
  bool is_closed(std::size_t family = 0) const { return monitor_.is_closed()[family]; }

  bool do_requests_arrive = true;

 private:
  std::mt19937 dice_;
  bool has_ipv6_;
  ClientTraffic totals_;
  IngressMonitor monitor_;
  int unprobed_seconds_ = 3;
};

TEST(IngressMonitor, AnEdgeIsClosedFromSoonAfterAllArrivalsEndUntilTheNextOne) {
  for (unsigned seed = 0; seed < 40; ++seed) {
    const double rate = seed % 2 == 0 ? 10 : 0.5;
    const bool has_ipv6 = seed % 3 == 0;
    RandomClients edge(seed, has_ipv6);
    ASSERT_EQ(edge.run(600, rate, true), std::nullopt);
    edge.run(1, 100, true);
    EXPECT_LE(edge.run(7200, 0, false).value_or(7200), rate > 1 ? 4 : 20) << seed;
    EXPECT_TRUE(edge.is_closed()) << seed;
    EXPECT_EQ(edge.is_closed(1), !has_ipv6) << seed;
    edge.run(1, seed % 4 < 2 ? 100 : 0, seed % 4 >= 2);
    EXPECT_FALSE(edge.is_closed()) << seed;
  }
}

TEST(IngressMonitor, ConnectionsWithoutRequestsAreNoArrivals) {
  RandomClients edge(1);
  edge.run(600, 10, true);
  edge.do_requests_arrive = false;
  EXPECT_LE(edge.run(60, 10, false).value_or(60), 8);
  EXPECT_TRUE(edge.is_closed());
}

TEST(IngressMonitor, PausesDuringAnotherRegionsLongOutageProveNothing) {
  int mistakes = 0;
  for (unsigned seed = 0; seed < 200; ++seed) {
    const double rate = 0.05 * (1 + seed % 40);
    RandomClients edge(seed);
    edge.run(600, rate, true);
    mistakes += edge.run(7200, rate, false) ? 1 : 0;
  }
  EXPECT_LE(mistakes, 2);
}

TEST(IngressMonitor, ClientsThatLeftBeforeTheProbesProveNothing) {
  for (const int seconds : {10, 100, 599, 601, 5000}) {
    RandomClients edge(1);
    edge.run(600, 10, true);
    edge.run(seconds, 0, true);
    EXPECT_EQ(edge.run(3600, 0, false), std::nullopt) << seconds;
  }
}

TEST(IngressMonitor, AnEdgeThatWasNeverProbedIsNeverClosed) {
  RandomClients edge(1);
  edge.run(600, 10, false);
  EXPECT_EQ(edge.run(3600, 0, false), std::nullopt);
}

}  // namespace
}  // namespace meridian::health
