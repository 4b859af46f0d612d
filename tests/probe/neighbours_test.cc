#include "lib/probe/neighbours.h"

#include <gmock/gmock.h>
#include <unistd.h>

#include "tests/net/harness.h"

namespace meridian::probe {
namespace {

using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using wire::RegionState;

const std::string kSecret(32, 'a'), kOther(32, 'b');

MessageSeal seal_of(const std::string& secrets) { return *MessageSeal::parse(secrets); }

NeighbourMessage message(std::size_t regions) {
  NeighbourMessage message{.from = {"ns1", "eu"}, .run = 7, .sent_us = 1'000'000, .sight = {}};
  message.sight.again_ms = 500;
  for (std::size_t i = 0; i < regions; ++i)
    message.sight.regions.push_back(
        {"region-" + std::to_string(i), RegionState::kDead, std::string(500, 'x')});
  return message;
}

TEST(MessageSeal, OpensWhatWasSealed) {
  const std::vector<std::string> sealed = seal_of(kSecret).seal(message(0));
  ASSERT_EQ(sealed.size(), 1U);
  EXPECT_EQ(*seal_of(kSecret).open(sealed[0]), message(0));
  EXPECT_EQ(*seal_of(kOther + "\n" + kSecret + "\n").open(sealed[0]), message(0)) << "secrets can be changed";
  EXPECT_THAT(seal_of(kOther).open(sealed[0]).error().context, HasSubstr("another secret"));
  EXPECT_EQ(sealed[0].find("ns1"), std::string::npos);
}

TEST(MessageSeal, RefusesWhatWasChanged) {
  const std::string sealed = seal_of(kSecret).seal(message(1)).front();
  for (std::size_t i = 0; i < sealed.size(); ++i) {
    std::string damaged = sealed;
    damaged[i] = static_cast<char>(damaged[i] ^ 1);
    ASSERT_FALSE(seal_of(kSecret).open(damaged)) << i;
    ASSERT_FALSE(seal_of(kSecret).open(std::string_view(sealed).substr(0, i))) << i;
  }
}

TEST(MessageSeal, EachDatagramFitsIntoAPacket) {
  const std::vector<std::string> sealed = seal_of(kSecret).seal(message(wire::kMostObservations));
  std::size_t regions = 0;
  std::int64_t last_us = 0;
  for (const std::string& datagram : sealed) {
    EXPECT_LE(datagram.size(), MessageSeal::kMostBytes);
    const NeighbourMessage part = *seal_of(kSecret).open(datagram);
    EXPECT_GT(part.sent_us, last_us);
    last_us = part.sent_us;
    regions += part.sight.regions.size();
  }
  EXPECT_EQ(regions, wire::kMostObservations);
}

TEST(MessageSeal, WantsSecretsAsCookiesHaveThem) {
  for (const char* const bad : {"", "\n", "abc", "AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"})
    EXPECT_FALSE(MessageSeal::parse(bad)) << bad;
}

class NeighboursTest : public testing::Test {
 protected:
  static std::vector<SocketAddress> free_addresses(EventLoop& loop) {
    const auto open = [&] {
      return *Neighbours::open({{"x", "x"}, *SocketAddress::parse("127.0.0.1:0"), {}, seal_of(kSecret)},
                               {loop, {}, {}, {}});
    };
    const auto first = open(), second = open();
    return {first->address(), second->address()};
  }
  std::unique_ptr<Neighbours> open(const std::string& name, const SocketAddress& at,
                                   const std::string& secret = kSecret) {
    auto made = Neighbours::open({{name, "in-" + name}, at, both_, seal_of(secret)},
                                 {.loop = *loop_,
                                  .sight =
                                      [this] {
                                        wire::Sight sight;
                                        sight.regions.push_back({"eu", state_, ""});
                                        return sight;
                                      },
                                  .heard = [] {},
                                  .say = [this](const std::string& text) { said_ += text + "\n"; }});
    EXPECT_TRUE(made) << made.error().context;
    return *std::move(made);
  }
  bool until(const std::function<bool()>& done) {
    return test::drive(*loop_, [&] {
      clock_.advance_ms(1);
      return done();
    });
  }

  ManualClock clock_;
  std::unique_ptr<EventLoop> loop_ = test::make_loop(clock_);
  const std::vector<SocketAddress> both_ = free_addresses(*loop_);
  const SocketAddress a_ = both_[0], b_ = both_[1];
  RegionState state_ = RegionState::kUp;
  std::string said_;
};

TEST_F(NeighboursTest, TellEachOther) {
  const auto a = open("a", a_), b = open("b", b_);
  ASSERT_TRUE(until([&] { return a->heard().size() == 1 && b->heard().size() == 1; }));
  EXPECT_EQ(a->heard()[0].member, (health::Member{"b", "in-b"}));
  EXPECT_EQ(a->presence(), (std::vector{std::pair(b_.to_string(), true)}));
  state_ = RegionState::kDead;
  b->tell();
  ASSERT_TRUE(until([&] { return a->heard()[0].sight.regions.at(0).state == RegionState::kDead; }));
  EXPECT_THAT(said_, HasSubstr("receiving messages from neighbour " + b_.to_string() + ": b in in-b"));
  EXPECT_THAT(said_, Not(HasSubstr("ignoring messages")));
}

TEST_F(NeighboursTest, WhoHasAnotherSecretOrTheSameNameIsNotHeard) {
  const auto a = open("a", a_);
  {
    const auto b = open("b", b_, kOther);
    ASSERT_TRUE(until([&] { return !said_.empty(); }));
    EXPECT_THAT(said_, HasSubstr("another secret"));
  }
  said_.clear();
  const auto b = open("a", b_);
  ASSERT_TRUE(until([&] { return !said_.empty(); }));
  EXPECT_THAT(said_, HasSubstr("observe.name"));
  EXPECT_THAT(a->heard(), IsEmpty());
}

// As when a machine starts with a wrong clock, and NTP sets it.
TEST_F(NeighboursTest, AreHeardAgainWhenTheirClocksWereSetBack) {
  const auto a = open("a", a_), b = open("b", b_);
  const auto are_heard = [&] {
    return a->presence().front().second && b->presence().front().second && a->heard().front().age_ms < 100;
  };
  ASSERT_TRUE(until(are_heard));
  clock_.set_wall_ms(clock_.wall_ms() - 3'600'000);
  clock_.advance_ms(10'000);
  EXPECT_FALSE(are_heard());
  EXPECT_TRUE(until(are_heard)) << said_;
}

// Sends datagrams as the neighbour at an address would.
class Sender {
 public:
  explicit Sender(const SocketAddress& from) : fd_(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0)) {
    EXPECT_EQ(::bind(fd_, from.raw(), from.raw_size()), 0);
  }
  ~Sender() { ::close(fd_); }
  Sender(const Sender&) = delete;
  Sender& operator=(const Sender&) = delete;
  void send(const std::string& datagram, const SocketAddress& to) const {
    ::sendto(fd_, datagram.data(), datagram.size(), 0, to.raw(), to.raw_size());
  }

 private:
  const int fd_;
};

TEST_F(NeighboursTest, NothingIsTakenTwiceOrTooLate) {
  const auto a = open("a", a_);
  const Sender b(b_);
  const auto sealed = [&](std::int64_t ago_ms, RegionState state) {
    NeighbourMessage message{.from = {"b", "us"}, .run = 9, .sent_us = 0, .sight = {}};
    message.sent_us = (loop_->clock().wall_ms() - ago_ms) * 1000;
    message.sight.regions.push_back({"eu", state, ""});
    return seal_of(kSecret).seal(message).front();
  };
  const std::string old = sealed(100, RegionState::kDead);
  b.send(old, a_);
  ASSERT_TRUE(until([&] { return a->heard().size() == 1; }));
  b.send(sealed(0, RegionState::kUp), a_);
  b.send(old, a_);
  b.send(sealed(60'000, RegionState::kDead), a_);
  ASSERT_TRUE(until([&] { return said_.find("clock") != std::string::npos; }));
  EXPECT_EQ(a->heard()[0].sight.regions.at(0).state, RegionState::kUp);
}

}  // namespace
}  // namespace meridian::probe
