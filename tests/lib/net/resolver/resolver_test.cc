#include <fstream>
#include <random>

#include "lib/net/resolver/known_addresses.h"
#include "tests/lib/net/resolver/resolver_harness.h"

namespace meridian::test {
namespace {

TEST_F(ResolverTest, SilentDomainDoesNotDelayAnotherDomain) {
  std::vector<std::unique_ptr<Ask>> silent;
  for (int i = 0; i < 150; ++i) {
    const std::string name = std::to_string(i) + ".silent.test";
    server_.ignore(name, DnsServer::kA);
    server_.ignore(name, DnsServer::kAaaa);
    silent.push_back(ask(name));
    if (i < 100) run_until_asked(name, 1);
  }
  server_.set("app.other.test", DnsServer::kA, {{"192.0.2.1"}});
  EXPECT_EQ(resolve("app.other.test"), "192.0.2.1:80");
}

TEST_F(ResolverTest, LiteralsAndLocalhostNeedNoServer) {
  server_.set_mood(DnsServer::Mood::kSilent);
  EXPECT_EQ(ask("192.0.2.7", 81)->text(), "192.0.2.7:81");
  EXPECT_EQ(ask("2001:db8::7", 82)->text(), "[2001:db8::7]:82");
  EXPECT_EQ(ask("localhost", 83)->text(), "127.0.0.1:83 [::1]:83");
  EXPECT_EQ(ask("App.LocalHost.", 84)->text(), "127.0.0.1:84 [::1]:84");
}

TEST_F(ResolverTest, BothFamiliesIpv4First) {
  server_.set("both.test", DnsServer::kA, {{"192.0.2.1", "192.0.2.2"}});
  server_.set("both.test", DnsServer::kAaaa, {{"2001:db8::1"}});
  server_.set("six.test", DnsServer::kAaaa, {{"2001:db8::6"}});
  EXPECT_EQ(resolve("Both.Test"), "192.0.2.1:80 192.0.2.2:80 [2001:db8::1]:80");
  EXPECT_EQ(resolve("six.test", 443), "[2001:db8::6]:443");
}

TEST_F(ResolverTest, ConcurrentQuestionsShareOneQuery) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}});
  const auto first = ask("a.test", 1);
  const auto second = ask("a.test", 2);
  EXPECT_NE(first->operation, nullptr);
  EXPECT_TRUE(drive(*loop_, [&] { return first->known() && second->known(); }));
  EXPECT_EQ(first->text(), "192.0.2.1:1");
  EXPECT_EQ(second->text(), "192.0.2.1:2");
  EXPECT_EQ(server_.questions("a.test", DnsServer::kA), 1);
  EXPECT_EQ(server_.questions("a.test", DnsServer::kAaaa), 1);
}

TEST_F(ResolverTest, AnAnswerIsKeptForItsTtlOnly) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}, 30});
  server_.set("a.test", DnsServer::kAaaa, {{"2001:db8::1"}, 20});
  resolve("a.test");
  server_.set("a.test", DnsServer::kA, {{"192.0.2.9"}, 30});
  pass_ms(19'000);
  const auto kept = ask("a.test");
  EXPECT_EQ(kept->text(), "192.0.2.1:80 [2001:db8::1]:80");
  EXPECT_EQ(kept->operation, nullptr);
  pass_ms(1001);
  EXPECT_EQ(resolve("a.test"), "192.0.2.9:80 [2001:db8::1]:80");
  EXPECT_EQ(server_.questions("a.test", DnsServer::kA), 2);
}

TEST_F(ResolverTest, TtlIsHeldWithinBounds) {
  server_.set("short.test", DnsServer::kA, {{"192.0.2.1"}, 0});
  server_.set("long.test", DnsServer::kA, {{"192.0.2.1"}, 1'000'000});
  resolve("short.test");
  resolve("long.test");
  pass_ms(options_.min_ttl_ms - 1);
  EXPECT_TRUE(ask("short.test")->known());
  pass_ms(1);
  EXPECT_FALSE(ask("short.test")->known());
  pass_ms(options_.max_ttl_ms);
  EXPECT_FALSE(ask("long.test")->known());
}

// c-ares 1.31 and later would answer the second query from a cache of their own.
TEST_F(ResolverTest, QueriesTheServerAgainAfterMaxTtl) {
  server_.set("long.test", DnsServer::kA, {{"192.0.2.1"}, 1'000'000});
  EXPECT_EQ(resolve("long.test"), "192.0.2.1:80");
  server_.set("long.test", DnsServer::kA, {{"192.0.2.9"}, 1'000'000});
  pass_ms(options_.max_ttl_ms + 1);
  EXPECT_EQ(resolve("long.test"), "192.0.2.9:80");
}

TEST_F(ResolverTest, ANameThatDoesNotExistIsAFailureForASecond) {
  EXPECT_EQ(resolve("none.test"), "cannot resolve none.test: no such name");
  server_.set("none.test", DnsServer::kA, {{"192.0.2.1"}});
  const auto again = ask("none.test");
  ASSERT_TRUE(again->known());
  EXPECT_EQ(again->result->error().code, ErrorCode::kUnresolved);
  EXPECT_EQ(again->result->error().source, ErrorSource::kOrigin);
  pass_ms(Resolver::kFailureTtlMs);
  EXPECT_EQ(resolve("none.test"), "192.0.2.1:80");
}

TEST_F(ResolverTest, SilenceEndsAtTheDeadline) {
  server_.set_mood(DnsServer::Mood::kSilent);
  const auto asked = ask("a.test");
  run_until_asked("a.test", 1);
  pass_ms(options_.timeout_ms - 10);
  EXPECT_FALSE(asked->known());
  pass_ms(20);
  EXPECT_EQ(asked->text(), "cannot resolve a.test: no answer within 3000 ms");
  EXPECT_TRUE(asked->result->error().retryable);
}

TEST_F(ResolverTest, LateIpv6DoesNotHoldIpv4Back) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}});
  server_.ignore("a.test", DnsServer::kAaaa);
  const auto asked = ask("a.test");
  run_until_asked("a.test", 1);
  for (int i = 0; i < 50; ++i) loop_->run_once();
  EXPECT_FALSE(asked->known());
  EXPECT_TRUE(drive(*loop_, [&] {
    clock_.advance_ms(10);
    return asked->known();
  }));
  EXPECT_EQ(asked->text(), "192.0.2.1:80");
  EXPECT_LT(clock_.mono_ms(), 1000 + options_.timeout_ms);
}

// RFC 8767: better an old answer than none.
TEST_F(ResolverTest, OldAddressesServeWhileTheServerIsSilent) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}, 10});
  resolve("a.test");
  server_.set_mood(DnsServer::Mood::kSilent);
  pass_ms(10'000);
  const auto first = ask("a.test");
  run_until_asked("a.test", 2);
  EXPECT_FALSE(first->known());
  pass_ms(Resolver::kStaleAfterMs + 10);
  EXPECT_EQ(first->text(), "192.0.2.1:80");
  EXPECT_EQ(ask("a.test")->text(), "192.0.2.1:80") << "nobody waits a second time";
  pass_ms(options_.timeout_ms);
  pass_ms(Resolver::kFailureTtlMs);
  EXPECT_EQ(ask("a.test")->text(), "192.0.2.1:80");
  run_until_asked("a.test", 3);
}

TEST_F(ResolverTest, WhoeverWantsToHearsHowLookupsEnd) {
  using End = Resolver::LookupOutcome::Status;
  std::vector<std::pair<End, std::int64_t>> told;
  options_.on_lookup = [&](const Resolver::LookupOutcome& lookup) {
    EXPECT_EQ(lookup.name, "a.test");
    EXPECT_EQ(lookup.why.empty(), lookup.end == End::kFound);
    told.emplace_back(lookup.end, lookup.out_of_date_ms.value_or(-1));
  };
  resolver_ = Resolver::create(*loop_, options_);
  resolve("a.test");
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}, 10});
  pass_ms(Resolver::kFailureTtlMs);
  resolve("a.test");
  resolve("a.test");
  server_.set_mood(DnsServer::Mood::kRefuse);
  pass_ms(15'000);
  resolve("a.test");
  server_.set_mood(DnsServer::Mood::kSilent);
  pass_ms(Resolver::kFailureTtlMs);
  resolve("a.test");
  run_until_asked("a.test", 4);
  pass_ms(options_.timeout_ms + 10);
  ASSERT_EQ(told.size(), 4U) << "what is known is not asked for";
  EXPECT_EQ(told[0], std::pair(End::kNoSuchName, std::int64_t{-1}));
  EXPECT_EQ(told[1], std::pair(End::kFound, std::int64_t{-1}));
  EXPECT_EQ(told[2], std::pair(End::kRefused, std::int64_t{5000}));
  EXPECT_EQ(told[3].first, End::kTimedOut);
  EXPECT_GT(told[3].second, 5000);
}

TEST_F(ResolverTest, OldAddressesGiveWayToNewOnes) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}, 10});
  resolve("a.test");
  server_.set_mood(DnsServer::Mood::kSilent);
  pass_ms(10'000);
  const auto stale = ask("a.test");
  pass_ms(options_.timeout_ms + 10);
  EXPECT_EQ(stale->text(), "192.0.2.1:80");
  server_.set_mood(DnsServer::Mood::kAnswer);
  server_.set("a.test", DnsServer::kA, {{"192.0.2.2"}, 10});
  pass_ms(Resolver::kFailureTtlMs);
  EXPECT_TRUE(drive(*loop_, [&] { return ask("a.test")->text() == "192.0.2.2:80"; }));
}

TEST_F(ResolverTest, ANameThatIsGoneForAMomentKeepsItsAddresses) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}, 10});
  resolve("a.test");
  server_.clear();
  pass_ms(10'000);
  EXPECT_EQ(resolve("a.test"), "192.0.2.1:80");
  pass_ms(Resolver::kMaxStaleAfterNegativeMs - 10);
  EXPECT_EQ(ask("a.test")->text(), "192.0.2.1:80");
  pass_ms(10);
  EXPECT_EQ(resolve("a.test"), "cannot resolve a.test: no such name");
  server_.set("a.test", DnsServer::kA, {{"192.0.2.2"}, 10});
  pass_ms(Resolver::kFailureTtlMs);
  EXPECT_EQ(resolve("a.test"), "192.0.2.2:80");
}

TEST_F(ResolverTest, AFamilyWithoutAnAnswerKeepsItsAddresses) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}, 10});
  server_.set("a.test", DnsServer::kAaaa, {{"2001:db8::1"}, 10});
  resolve("a.test");
  server_.fail("a.test", DnsServer::kA);
  server_.set("a.test", DnsServer::kAaaa, {{"2001:db8::2"}, 10});
  pass_ms(10'000);
  EXPECT_EQ(resolve("a.test"), "192.0.2.1:80 [2001:db8::2]:80");
}

// Half an answer is not kept for a whole TTL.
TEST_F(ResolverTest, AMissingIpv4AnswerIsAskedForAgainSoon) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}, 60});
  server_.set("a.test", DnsServer::kAaaa, {{"2001:db8::1"}, 60});
  server_.fail("a.test", DnsServer::kA);
  EXPECT_EQ(resolve("a.test"), "[2001:db8::1]:80");
  server_.answer_all();
  pass_ms(Resolver::kFailureTtlMs);
  EXPECT_EQ(ask("a.test")->text(), "[2001:db8::1]:80") << "nobody waits for it";
  EXPECT_TRUE(drive(*loop_, [&] { return ask("a.test")->text() == "192.0.2.1:80 [2001:db8::1]:80"; }));
}

TEST_F(ResolverTest, WithoutALeastTtlATtlOfZeroIsAskedForEachTime) {
  options_.min_ttl_ms = 0;
  resolver_ = Resolver::create(*loop_, options_);
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}, 0});
  EXPECT_EQ(resolve("a.test"), "192.0.2.1:80");
  server_.set("a.test", DnsServer::kA, {{"192.0.2.2"}, 0});
  EXPECT_EQ(resolve("a.test"), "192.0.2.2:80");
}

TEST_F(ResolverTest, OldAddressesServeForABoundedTime) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}, 10});
  resolve("a.test");
  server_.set_mood(DnsServer::Mood::kSilent);
  pass_ms(10'000 + Resolver::kMaxStaleMs);
  const auto asked = ask("a.test");
  pass_ms(options_.timeout_ms + 10);
  ASSERT_TRUE(asked->known());
  EXPECT_FALSE(*asked->result);
}

// Whichever resolver asks, the result is the last address that the server has given to any of them.
TEST_F(ResolverTest, SharingResolversUseTheLastAnswerOfAnyWhileTheServerIsSilent) {
  const unsigned seed = 46;
  KnownAddresses known;
  options_.known_addresses = &known;
  std::vector<std::unique_ptr<Resolver>> resolvers(3);
  std::mt19937 dice(seed);
  std::string last;
  for (int step = 0; step < 60; ++step) {
    std::unique_ptr<Resolver>& resolver = resolvers[dice() % resolvers.size()];
    if (resolver == nullptr || dice() % 4 == 0) resolver = Resolver::create(*loop_, options_);
    const bool is_silent = step > 0 && dice() % 2 == 0;
    server_.set_mood(is_silent ? DnsServer::Mood::kSilent : DnsServer::Mood::kAnswer);
    if (!is_silent) last = "192.0.2." + std::to_string(step + 1);
    server_.set("a.test", DnsServer::kA, {{last}, 10});
    std::string found;
    const auto operation =
        resolver->resolve("a.test", 80, [&](const Result<std::vector<SocketAddress>>& result) {
          found = result ? result->front().ip() : result.error().context;
        });
    if (is_silent) pass_ms(Resolver::kStaleAfterMs + 10);
    ASSERT_TRUE(drive(*loop_, [&] { return !found.empty(); }));
    // A resolver whose last lookup has failed does not wait for the new answer.
    if (is_silent) {
      EXPECT_EQ(found, last) << "step " << step;
    }
    ASSERT_TRUE(drive(*loop_, [&] { return known.find("a.test").value().addresses.front().ip() == last; }));
    pass_ms(options_.timeout_ms);
    pass_ms(11'000);
  }
}

TEST_F(ResolverTest, TheHostsFileComesFirstAndIsReadAgain) {
  server_.set("app.test", DnsServer::kA, {{"192.0.2.1"}});
  const auto write = [&](const std::string& text) { std::ofstream(options_.hosts_file) << text; };
  write(
      "# comment\n2001:db8::5 App.Test other\n\n198.51.100.5\tapp.test # tail\nnonsense "
      "app.test\n198.51.100.5 app.test\n");
  pass_ms(1000);
  EXPECT_EQ(ask("app.test")->text(), "198.51.100.5:80 [2001:db8::5]:80");
  EXPECT_EQ(ask("OTHER")->text(), "[2001:db8::5]:80");
  write("198.51.100.77 app.test\n");
  pass_ms(1000);
  EXPECT_EQ(ask("app.test")->text(), "198.51.100.77:80");
  write("");
  pass_ms(1000);
  EXPECT_EQ(resolve("app.test"), "192.0.2.1:80");
}

TEST_F(ResolverTest, DroppingTheOperationSilencesIt) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}});
  auto dropped = ask("a.test");
  const auto kept = ask("a.test");
  dropped->operation.reset();
  EXPECT_TRUE(drive(*loop_, [&] { return kept->known(); }));
  EXPECT_FALSE(dropped->known());
}

TEST_F(ResolverTest, DestroyingTheResolverSilencesAll) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}});
  const auto asked = ask("a.test");
  resolver_.reset();
  for (int i = 0; i < 50; ++i) loop_->run_once();
  EXPECT_FALSE(asked->known());
}

TEST_F(ResolverTest, AnAnswerMayDestroyTheResolverAndOtherOperations) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}});
  std::unique_ptr<Ask> other;
  int answered = 0;
  auto operation = resolver_->resolve("a.test", 80, [&](auto) {
    ++answered;
    other.reset();
    resolver_.reset();
  });
  other = ask("a.test");
  EXPECT_TRUE(drive(*loop_, [&] { return answered == 1; }));
  EXPECT_EQ(other, nullptr);
}

TEST_F(ResolverTest, ManyNamesAreForgottenInsteadOfKept) {
  for (std::size_t i = 0; i < Resolver::kMaxCachedNames + 10; ++i) {
    const std::string name = "n" + std::to_string(i) + ".test";
    server_.set(name, DnsServer::kA, {{"192.0.2.1"}});
    clock_.advance_ms(1);
    ASSERT_EQ(resolve(name), "192.0.2.1:80");
  }
  EXPECT_FALSE(ask("n0.test")->known());
  EXPECT_TRUE(ask("n1000.test")->known());
}

TEST_F(ResolverTest, WhatIsNoNameIsRefused) {
  for (const std::string& host : {std::string(), std::string("."), std::string(254, 'a')}) {
    const auto asked = ask(host);
    ASSERT_TRUE(asked->known());
    EXPECT_EQ(asked->result->error().code, ErrorCode::kInvalid);
  }
}

TEST_F(ResolverTest, RequeryIgnoresTheTtlOncePerIntervalAndDelaysNobody) {
  server_.set("a.test", DnsServer::kA, {{"192.0.2.1"}});
  std::string answer = resolve("a.test");
  const auto requery = [&] {
    return resolver_->resolve_again("a.test", 80, [&](const auto& found) { answer = text_of(found); });
  };
  server_.set("a.test", DnsServer::kA, {{"192.0.2.2"}});
  const auto running = requery();
  EXPECT_EQ(ask("a.test")->text(), "192.0.2.1:80");
  EXPECT_TRUE(drive(*loop_, [&] { return answer == "192.0.2.2:80"; }));

  server_.set("a.test", DnsServer::kA, {{"192.0.2.3"}});
  EXPECT_EQ(requery(), nullptr);
  pass_ms(Resolver::kRequeryMs);
  EXPECT_NE(requery(), nullptr);
  EXPECT_TRUE(drive(*loop_, [&] { return ask("a.test")->text() == "192.0.2.3:80"; }));
  EXPECT_EQ(server_.questions("a.test", DnsServer::kA), 3);
}

}  // namespace
}  // namespace meridian::test
