#include "lib/probe/connectivity_monitor.h"

#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/lib/net/harness.h"

namespace meridian::probe {
namespace {

// An observer probes one failing region and `steady` others. Returns true if its origin gets any bytes.
bool does_origin_get_padding(bool is_edge, std::size_t steady, const std::string& failure) {
  health::ProbeState passing{health::HealthCheckRules()}, failing = passing;
  for (int i = 0; i < 20; ++i) {
    passing.record_probe({200, 1});
    failing.record_probe(i < 10 ? health::ProbeResult{200, 1} : health::ProbeResult{0, 1, failure});
  }
  ConnectivityMonitor::Regions regions = {{"lost", {{"192.0.2.1", &failing}}}};
  while (regions.size() <= steady)
    regions.push_back({"r" + std::to_string(regions.size()), {{"192.0.2.2", &passing}}});
  ManualClock clock;
  const auto loop = test::make_loop(clock);
  const ListenSocket origin = ListenSocket::open(*SocketAddress::parse("127.0.0.1:0")).value();
  const std::function<health::ClientTraffic()> traffic = [] { return health::ClientTraffic(); };
  ConnectivityMonitor monitor({*loop, [&] { return regions; }, is_edge ? traffic : nullptr, [] {}, [] {}});
  monitor.configure({"http://" + origin.address().to_string()}, Resolver::create(*loop, {}), {}, {});

  // The first connection discovers the origin, and the others check it.
  bool has_bytes = false;
  for (int connections = 0; connections < 3; ++connections) {
    int fd = -1;
    EXPECT_TRUE(test::drive(*loop, [&] {
      clock.advance_ms(1);
      return (fd = ::accept4(origin.fd(), nullptr, nullptr, SOCK_NONBLOCK)) >= 0;
    }));
    char first = 0;
    EXPECT_TRUE(test::drive(*loop, [&] { return ::recv(fd, &first, 1, 0) >= 0; }));
    has_bytes = has_bytes || first != 0;
    ::close(fd);
  }
  return has_bytes;
}

TEST(ConnectivityMonitor, PadsOriginChecksOnlyIfNoProbeShowsThatLargePacketsPass) {
  for (const bool is_edge : {true, false}) {
    for (std::size_t steady = 0; steady < 3; ++steady) {
      // One of a name server's steady regions may be its own.
      const bool lacks_proof = steady == 0 || (steady == 1 && !is_edge);
      EXPECT_EQ(does_origin_get_padding(is_edge, steady, "did not answer in time"), lacks_proof) << steady;
      EXPECT_FALSE(does_origin_get_padding(is_edge, steady, "Connection refused")) << steady;
    }
  }
}

}  // namespace
}  // namespace meridian::probe
