#include "edge/worker/client_loss_sampler.h"

#include <gtest/gtest.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include "lib/net/socket/listener.h"
#include "tests/lib/net/harness.h"

namespace meridian::edge {
namespace {

class SampledConnection final : public http::ServerConnection {
 public:
  void drain() override {}
  bool is_idle() const override { return false; }
  std::optional<std::int64_t> idle_since_ms() const override { return std::nullopt; }
  std::uint64_t collect_received_byte_count() override { return 0; }
};

TEST(ClientLossSampler, ANewClientCountsOnlyOnceItsBytesAreAcknowledgedOrOverdue) {
  for (const bool is_acknowledged : {true, false}) {
    ManualClock clock;
    const auto loop = meridian::test::make_loop(clock);
    // The client, at 127.0.0.1, must be outside the edge's network.
    const ListenSocket socket = *ListenSocket::open(*SocketAddress::parse("127.1.0.1:0"));
    std::unique_ptr<Stream> stream;
    const Listener listener(*loop, socket, nullptr,
                            [&](std::unique_ptr<Stream> made) { stream = std::move(made); });
    const int client = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    ASSERT_EQ(::connect(client, socket.address().as_sockaddr(), socket.address().sockaddr_size()), 0);
    ASSERT_TRUE(meridian::test::drive(*loop, [&] { return stream != nullptr; }));

    ClientLossTotals totals;
    ClientLossSampler sampler(*loop, totals);
    SampledConnection connection;
    sampler.on_probe(*SocketAddress::parse("192.0.2.1:1"));
    sampler.on_accepted(connection, *stream, &listener);
    const std::string bytes(is_acknowledged ? 100 : 1 << 20, 'x');
    const auto send = [&] { return ::send(stream->fd(), bytes.data(), bytes.size(), MSG_DONTWAIT) > 0; };
    ASSERT_TRUE(send());
    // The client does not read, so its window closes.
    while (!is_acknowledged && send()) continue;
    int unacknowledged = 0;
    ASSERT_TRUE(meridian::test::drive(*loop, [&] {
      return !is_acknowledged ||
             (::ioctl(stream->fd(), TIOCOUTQ, &unacknowledged) == 0 && unacknowledged == 0);
    }));
    const auto count_after_a_second = [&] {
      clock.advance_ms(1000);
      loop->run_once_simulated();
      return totals.totals().new_connections[{socket.address().port(), 0}].sampled;
    };
    const std::uint64_t first = count_after_a_second();
    // A busy kernel may retransmit even on loopback, which ends the wait too.
    EXPECT_EQ(first,
              is_acknowledged || (first > 0 && tcp_segment_counts(stream->fd()).retransmitted > 0) ? 1U : 0U);
    EXPECT_EQ(count_after_a_second(), 1U);
    sampler.on_closed(connection);
    ::close(client);
  }
}

}  // namespace
}  // namespace meridian::edge
