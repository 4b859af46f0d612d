#include <gtest/gtest.h>
#include <unistd.h>

#include <filesystem>
#include <map>
#include <random>

#include "edge/access/credential_cache.h"
#include "edge/access/key_source_watcher.h"
#include "edge/access/password_checker.h"
#include "edge/access/passwords.h"
#include "lib/signing/password_file.h"

namespace meridian::edge {
namespace {

TEST(VerifiedMemory, KeepsWhatIsUsedAndStaysWithinItsBytes) {
  constexpr std::uint64_t kBytes = 64 * 1024;
  const auto name = [](int number) { return std::to_string(number) + std::string(1000, 'x'); };
  CredentialCache memory;
  memory.add("often", {{.expires_s = 7}}, kBytes);
  for (int i = 0; i < 1000; ++i) {
    memory.add(name(i), {}, kBytes);
    const VerifiedCredential* const often = memory.find("often", kBytes);
    ASSERT_NE(often, nullptr);
    EXPECT_EQ(often->grant.expires_s, 7);
  }
  EXPECT_GT(memory.take_eviction_count(), 0U);
  EXPECT_NE(memory.find(name(999), kBytes), nullptr);
  for (int i = 0; i < 1000 - 64; ++i) EXPECT_EQ(memory.find(name(i), kBytes), nullptr);
}

TEST(FetchSchedule, FetchesOnDemandAreLimitedAfterABurst) {
  KeyFetchSchedule schedule(3'600'000);
  std::vector<std::int64_t> fetches;
  for (std::int64_t now_ms = 0; now_ms < 16'000; now_ms += 250) {
    if (schedule.try_fetch_on_demand(now_ms)) fetches.push_back(now_ms);
  }
  EXPECT_EQ(fetches, (std::vector<std::int64_t>{0, 250, 500, 750, 5000, 10'000, 15'000}));
}

TEST(FetchSchedule, FailuresBackOff) {
  KeyFetchSchedule schedule(300'000);
  schedule.record_result(0, true);
  std::vector<std::int64_t> fetches;
  for (std::int64_t now_s = 0; now_s < 500; ++now_s) {
    if (!schedule.is_refresh_due(now_s * 1000)) continue;
    fetches.push_back(now_s);
    schedule.record_result(now_s * 1000, false);
  }
  EXPECT_EQ(fetches, (std::vector<std::int64_t>{300, 301, 303, 307, 315, 331, 363, 423, 483}));
}

TEST(StoredKeySets, CountForTheirPlaceAndTimeAndAreRemovedThen) {
  constexpr std::int64_t kNow = 1'800'000'000'000, kKeep = 3'600'000;
  const std::filesystem::path folder =
      std::filesystem::temp_directory_path() / ("key-sets-" + std::to_string(::getpid()));
  const StoredKeySets sets(folder.string(), kKeep);
  const AuthKeySource::Location place{AuthKeySource::Kind::kUrl, "https://a.test/"};
  const AuthKeySource::Location other{AuthKeySource::Kind::kUrl, "https://a.test/", "ca.pem"};
  ASSERT_TRUE(sets.write(place, "one\ntwo", kNow));
  const StoredKeySets::StoredKeySet stored =
      sets.read(place, kNow + 1000).value_or(StoredKeySets::StoredKeySet());
  EXPECT_EQ(stored.text, "one\ntwo");
  EXPECT_EQ(stored.left_ms, kKeep - 1000);
  EXPECT_FALSE(sets.read(other, kNow));
  EXPECT_FALSE(sets.read(place, kNow + kKeep));
  EXPECT_FALSE(sets.read(place, kNow - kKeep)) << "the clock was set back";
  ASSERT_TRUE(sets.write(other, "three", kNow + kKeep));
  EXPECT_FALSE(sets.read(place, kNow));
  std::filesystem::remove_all(folder);
}

// Of "password".
constexpr std::string_view kSha1 = "{SHA}W6ph5Mm5Pz8GgiULbPgzG37mj9g=";

TEST(Users, AnUnknownNameGetsTheHashOfAUser) {
  const signing::HtpasswdUsers users =
      signing::HtpasswdUsers::parse("# admins\r\n\r\nann:" + std::string(kSha1) + ":a comment\r\n").value();
  EXPECT_TRUE(users.find("ann").user_exists);
  EXPECT_FALSE(users.find("Ann").user_exists);
  EXPECT_EQ(users.find("Ann").hash, kSha1);
  EXPECT_EQ(signing::HtpasswdUsers::parse("").value().find("ann").hash, "");
  for (const char* line : {"ann", "ann:", "ann:secret", ":abcdefghijklm", "ann:$2y$05$short", "ann:$apr1$",
                           "ann:$9$x", "m\xFCller:abcdefghijklm"})
    EXPECT_TRUE(
        signing::HtpasswdUsers::parse(std::string("\n") + line).error().context.starts_with("line 2:"))
        << line;
}

TEST(Users, FirstLineOfANameDecidesAndAffectsNoOtherUser) {
  const std::string good(kSha1);
  const std::vector<std::string> hashes = {good, good + ":comment", "!" + good,           "*",
                                           "",   "plain text",      "$argon2id$v=19$a$b", "{SSHA}AAAA"};
  for (unsigned seed = 0; seed < 200; ++seed) {
    std::mt19937 random(seed);
    std::map<std::string, bool> can_log_in = {{"ann", true}};
    std::string text;
    std::size_t odd_lines = 0;
    for (int line = 0; line < 8; ++line) {
      const std::string name(1, static_cast<char>('b' + random() % 6));
      const std::size_t choice = random() % hashes.size();
      if (!can_log_in.emplace(name, choice < 2).second || choice >= 2) ++odd_lines;
      text.append(name).append(":").append(hashes[choice]).append(random() % 2 == 0 ? "\n" : " \r\n# note\n");
    }
    const auto users = signing::HtpasswdUsers::parse(text.append("  ann:").append(good)).value();
    EXPECT_EQ(users.warnings().size(), odd_lines) << text;
    for (const auto& [name, expected] : can_log_in) {
      EXPECT_EQ(users.find(name).user_exists, expected) << text;
      EXPECT_TRUE(verify_password(std::string(users.find(name).hash), "password")) << text;
    }
  }
}

TEST(PasswordChecker, FullQueueAcceptsAnotherSite) {
  const std::unique_ptr<EventLoop> loop = EventLoop::create().value();
  PasswordChecker checker;
  config::AccessConfig limits;
  limits.hash_queue = 4;
  limits.hash_threads = 0;
  std::string accepted;
  for (const std::uint32_t site : {1U, 1U, 1U, 1U, 1U, 2U, 3U}) {
    const auto result = checker.submit_check({accepted, std::string(kSha1), "x", true, accepted.size(), site},
                                             limits, *loop, [](bool) {});
    accepted += result == PasswordChecker::SubmitResult::kPending ? '+' : '-';
  }
  EXPECT_EQ(accepted, "++++-+-");
}

TEST(PasswordChecker, SharesChecksAndBoundsItsQueue) {
  using Answer = PasswordChecker::SubmitResult;
  const std::unique_ptr<EventLoop> loop = EventLoop::create().value();
  PasswordChecker checker;
  config::AccessConfig limits;
  limits.hash_queue = 4;
  // No thread begins before the limit is raised, so that the queue stands still.
  limits.hash_threads = 0;
  std::string verdicts;
  const auto ask = [&](const char* password, std::uint64_t client) {
    return checker.submit_check({password, std::string(kSha1), password, true, client}, limits, *loop,
                                [&](bool is_right) {
                                  verdicts += is_right ? '+' : '-';
                                  if (verdicts.size() == 6) loop->stop();
                                });
  };
  EXPECT_EQ(ask("password", 1), Answer::kPending);
  EXPECT_EQ(ask("password", 1), Answer::kPending);
  EXPECT_EQ(ask("a", 1), Answer::kFull);
  for (const char* wrong : {"b", "c", "d"})
    EXPECT_EQ(ask(wrong, static_cast<std::uint64_t>(*wrong)), Answer::kPending);
  EXPECT_EQ(ask("e", 2), Answer::kFull);
  limits.hash_queue = 5;
  limits.hash_threads = 1;
  EXPECT_EQ(ask("e", 2), Answer::kPending);
  loop->run();
  EXPECT_EQ(verdicts, "++----");
  EXPECT_EQ(ask("password", 3), Answer::kAlreadyVerified);
}

}  // namespace
}  // namespace meridian::edge
