#include <gtest/gtest.h>

#include <atomic>

#include "tests/edge/live_edge.h"

// What clients get when purges come before, while and after something is fetched.
namespace meridian::edge {
namespace {

using live::Client;
using live::Edge;
using live::Got;
using live::Origin;
using live::response;
using wire::PurgeMode;
using wire::PurgeScope;

constexpr PurgeMode kHard = PurgeMode::kHard;
constexpr PurgeMode kSoft = PurgeMode::kSoft;

bool has(const std::string& head, const std::string& what) { return head.find(what) != std::string::npos; }

// Gives version after version: 1, 2, ...; each with the fields, and an ETag that changes only when `etag`
// says so.
struct Versions {
  explicit Versions(std::string fields_) : fields(std::move(fields_)) {}
  std::string operator()(const std::string& head) {
    const int version = ++count;
    if (confirms && has(head, "If-None-Match: \"v\""))
      return response("304 Not Modified", fields + "ETag: \"v\"\r\n", "");
    if (fails) return response("503 Service Unavailable", "", "down");
    return response("200 OK", fields + "ETag: \"v\"\r\n", std::to_string(version));
  }
  std::string fields;
  std::atomic<int> count{0};
  std::atomic<bool> confirms{false};
  std::atomic<bool> fails{false};
};

struct PurgeFlow : testing::Test {
  Versions versions{"Cache-Control: max-age=1000\r\nSurrogate-Key: red blue\r\nCache-Tag: green\r\n"};
  Origin origin{[this](const std::string& head) { return versions(head); }};
};

TEST_F(PurgeFlow, TagsAreForUsAndPurgeEverythingThatHasThem) {
  Edge edge(origin);
  const Got first = edge.get("/a");
  EXPECT_EQ(first.body, "1");
  EXPECT_EQ(first.field("Surrogate-Key"), "");
  EXPECT_EQ(first.field("Cache-Tag"), "");
  EXPECT_EQ(edge.get("/a").body, "1");
  edge.purge(1, kHard, PurgeScope::kTag, "yellow");
  EXPECT_EQ(edge.get("/a").body, "1");
  edge.purge(2, kHard, PurgeScope::kTag, "blue");
  const Got again = edge.get("/a");
  EXPECT_EQ(again.body, "2");
  EXPECT_TRUE(has(again.field("Cache-Status"), "fwd=miss")) << again.head;
  EXPECT_TRUE(has(again.field("Cache-Status"), "purged")) << again.head;
  EXPECT_FALSE(has(origin.last(), "If-None-Match")) << "a hard purge leaves nothing to be confirmed";
  EXPECT_EQ(edge.get("/a").body, "2");
  edge.purge(3, kHard, PurgeScope::kTag, "green");
  EXPECT_EQ(edge.get("/a").body, "3");
  EXPECT_EQ(edge.server().purges().purged_object_count(), 2U);
  const auto hits = edge.server().purges().recent_purge_hit_counts();
  ASSERT_EQ(hits.size(), 2U);
  EXPECT_EQ(hits[0].seq + hits[1].seq, 5U);
}

TEST_F(PurgeFlow, TagsAreShownWhereTheSiteWantsSo) {
  Edge edge(origin, "show_tags: true");
  EXPECT_EQ(edge.get("/a").field("Surrogate-Key"), "red blue");
  EXPECT_EQ(edge.get("/a").field("Cache-Tag"), "green");
}

TEST_F(PurgeFlow, EveryScopeFindsItsObjects) {
  Edge edge(origin, "query: sort");
  const std::string base = "http://h.test";
  std::uint64_t seq = 0;
  const auto gone_by = [&](PurgeScope scope, const std::string& value, const std::string& path) {
    const std::string before = edge.get(path).body;
    EXPECT_EQ(edge.get(path).body, before);
    edge.purge(++seq, kHard, scope, value);
    return edge.get(path).body != before;
  };
  EXPECT_TRUE(gone_by(PurgeScope::kUrl, base + "/a?x=1&b=2", "/a?b=2&x=1"));
  EXPECT_FALSE(gone_by(PurgeScope::kUrl, base + "/a", "/a?b=2&x=1"));
  EXPECT_TRUE(gone_by(PurgeScope::kPrefix, base + "/im", "/img/x"));
  EXPECT_TRUE(gone_by(PurgeScope::kPrefix, base + "/img/", "/img/x"));
  EXPECT_FALSE(gone_by(PurgeScope::kPrefix, base + "/img/y", "/img/x"));
  EXPECT_TRUE(gone_by(PurgeScope::kSite, "shop", "/img/x"));
  EXPECT_FALSE(gone_by(PurgeScope::kSite, "blog", "/img/x"));
  EXPECT_TRUE(gone_by(PurgeScope::kAll, "", "/img/x"));
}

TEST_F(PurgeFlow, AFillThatAPurgeOvertakesAnswersOnlyThoseWhoAskedBefore) {
  Edge edge(origin);
  edge.get("/other");
  for (const PurgeScope scope : {PurgeScope::kTag, PurgeScope::kUrl}) {
    const std::uint64_t seq = edge.server().purges().applied_seq() + 1;
    const std::string path = "/" + std::to_string(seq);
    const int asked = origin.asked();
    origin.close_gate();
    Client before(edge.address(), path);
    ASSERT_TRUE(origin.wait_asked(asked + 1));
    edge.purge(seq, kHard, scope, scope == PurgeScope::kTag ? "red" : "http://h.test" + path);
    Client after(edge.address(), path);
    ASSERT_TRUE(origin.wait_asked(asked + 2))
        << "who asked after the purge was made to wait for the older fill";
    origin.open_gate();
    EXPECT_EQ(before.get().body, std::to_string(asked + 1));
    EXPECT_EQ(after.get().body, std::to_string(asked + 2));
    EXPECT_EQ(edge.get(path).body, std::to_string(asked + 2)) << "the overtaken one has been kept";
  }
}

TEST_F(PurgeFlow, AFillGoesOnForAllWhenAPurgeIsNotAboutIt) {
  Edge edge(origin);
  origin.close_gate();
  Client before(edge.address(), "/a");
  ASSERT_TRUE(origin.wait_asked(1));
  edge.purge(1, kHard, PurgeScope::kUrl, "http://h.test/b");
  Client after(edge.address(), "/a");
  Client other(edge.address(), "/c");
  ASSERT_TRUE(origin.wait_asked(2));
  origin.open_gate();
  EXPECT_EQ(before.get().body, "1");
  EXPECT_EQ(after.get().body, "1");
  other.get();
  EXPECT_EQ(edge.get("/a").body, "1");
}

TEST_F(PurgeFlow, WhatIsConfirmedIsAsYoungAsTheQuestion) {
  versions.fields = "Cache-Control: max-age=1000\r\nSurrogate-Key: red\r\n";
  versions.confirms = true;
  Edge edge(origin);
  EXPECT_EQ(edge.get("/a").body, "1");
  edge.purge(1, kSoft, PurgeScope::kTag, "red");
  const Got confirmed = edge.get("/a");
  EXPECT_EQ(confirmed.body, "1");
  EXPECT_TRUE(has(confirmed.field("Cache-Status"), "fwd=stale")) << confirmed.head;
  EXPECT_TRUE(has(origin.last(), "If-None-Match"));
  EXPECT_EQ(origin.asked(), 2);
  EXPECT_EQ(edge.get("/a").body, "1");
  EXPECT_EQ(origin.asked(), 2) << "it is stale still";
  // A purge that comes while it is being confirmed is younger than the answer.
  edge.purge(2, kSoft, PurgeScope::kTag, "red");
  origin.close_gate();
  Client before(edge.address(), "/a");
  ASSERT_TRUE(origin.wait_asked(3));
  edge.purge(3, kHard, PurgeScope::kTag, "red");
  origin.open_gate();
  EXPECT_EQ(before.get().body, "1");
  EXPECT_EQ(edge.get("/a").body, "4");
  EXPECT_FALSE(has(origin.last(), "If-None-Match"));
}

TEST_F(PurgeFlow, A304ReplacesTheTagsOfTheFieldsThatItHas) {
  versions.confirms = true;
  Edge edge(origin);
  edge.get("/a");
  versions.fields = "Cache-Control: max-age=1000\r\nSurrogate-Key: black\r\n";
  edge.purge(1, kSoft, PurgeScope::kTag, "red");
  edge.get("/a");
  EXPECT_EQ(origin.asked(), 2);
  edge.purge(2, kHard, PurgeScope::kTag, "blue");
  edge.get("/a");
  EXPECT_EQ(origin.asked(), 2) << "a tag that it has no more";
  edge.purge(3, kSoft, PurgeScope::kTag, "green");
  edge.get("/a");
  EXPECT_EQ(origin.asked(), 3) << "the other field's stay";
  edge.purge(4, kHard, PurgeScope::kTag, "black");
  edge.get("/a");
  EXPECT_EQ(origin.asked(), 4);
}

// Returns the first body other than `stale`, or `stale` after the time limit.
std::string body_after(Edge& edge, const std::string& stale) {
  const auto deadline = std::chrono::steady_clock::now() + live::kPatience;
  std::string body = stale;
  while (body == stale && std::chrono::steady_clock::now() < deadline) body = edge.get("/a").body;
  return body;
}

// A worker may find the stale response just before another worker's refresh ends.
TEST_F(PurgeFlow, EachSoftPurgeCausesOneFetchUnderConcurrentRequests) {
  versions.fields = "Cache-Control: max-age=1000, stale-while-revalidate=60\r\nSurrogate-Key: red\r\n";
  Edge edge(origin);
  edge.get("/a");
  for (unsigned purge = 1; purge <= 200; ++purge) {
    edge.purge(purge, kSoft, PurgeScope::kTag, "red");
    const std::jthread other([&] { body_after(edge, std::to_string(purge)); });
    ASSERT_EQ(body_after(edge, std::to_string(purge)), std::to_string(purge + 1));
  }
  EXPECT_EQ(origin.asked(), 201);
}

TEST_F(PurgeFlow, ASoftPurgeIsServedWhileItIsRevalidated) {
  versions.fields = "Cache-Control: max-age=1000, stale-while-revalidate=60\r\nSurrogate-Key: red\r\n";
  Edge edge(origin);
  edge.get("/a");
  edge.purge(1, kSoft, PurgeScope::kTag, "red");
  const Got stale = edge.get("/a");
  EXPECT_EQ(stale.body, "1");
  EXPECT_TRUE(has(stale.field("Cache-Status"), "hit")) << stale.head;
  EXPECT_TRUE(has(stale.field("Cache-Status"), "soft-purged")) << stale.head;
  ASSERT_TRUE(origin.wait_asked(2));
  EXPECT_EQ(body_after(edge, "1"), "2");
  EXPECT_EQ(origin.asked(), 2);
}

TEST_F(PurgeFlow, MustRevalidateIsObeyedBySoftPurges) {
  versions.fields =
      "Cache-Control: max-age=1000, must-revalidate, stale-while-revalidate=60\r\nSurrogate-Key: red\r\n";
  Edge edge(origin);
  edge.get("/a");
  edge.purge(1, kSoft, PurgeScope::kTag, "red");
  EXPECT_EQ(edge.get("/a").body, "2");
  edge.purge(2, kSoft, PurgeScope::kTag, "red");
  versions.fails = true;
  EXPECT_EQ(edge.get("/a").status, 503);
}

TEST_F(PurgeFlow, OnlyWhatIsSoftlyPurgedStandsInForAnError) {
  Edge edge(origin, "stale_if_error: 1h");
  edge.get("/a");
  edge.purge(1, kSoft, PurgeScope::kTag, "red");
  versions.fails = true;
  const Got stood_in = edge.get("/a");
  EXPECT_EQ(stood_in.status, 200);
  EXPECT_EQ(stood_in.body, "1");
  edge.purge(2, kHard, PurgeScope::kTag, "red");
  EXPECT_EQ(edge.get("/a").status, 503);
}

TEST_F(PurgeFlow, WhatIsBelowTheFloorIsConfirmedFirst) {
  versions.confirms = true;
  versions.fields = "Cache-Control: max-age=1000, stale-while-revalidate=60\r\n";
  Edge edge(origin, "stale_if_error: 1h");
  edge.get("/a");
  edge.get("/b");
  edge.server().purges().set_applied_seq(7);
  edge.server().purges().mark_purges_unknown_up_to(7);
  const Got confirmed = edge.get("/a");
  EXPECT_EQ(confirmed.body, "1");
  EXPECT_TRUE(has(confirmed.field("Cache-Status"), "unconfirmed")) << confirmed.head;
  EXPECT_EQ(origin.asked(), 3);
  edge.get("/a");
  EXPECT_EQ(origin.asked(), 3);
  versions.fails = true;
  versions.confirms = false;
  EXPECT_EQ(edge.get("/b").status, 503) << "nobody knows whether it was purged";
}

TEST_F(PurgeFlow, VariantsOfAUrlGoTogether) {
  versions.fields = "Cache-Control: max-age=1000\r\nVary: X-Kind\r\n";
  Edge edge(origin);
  edge.get("/a", "X-Kind: one\r\n");
  edge.get("/a", "X-Kind: two\r\n");
  EXPECT_EQ(edge.get("/a", "X-Kind: one\r\n").body, "1");
  edge.purge(1, kHard, PurgeScope::kUrl, "http://h.test/a");
  EXPECT_EQ(edge.get("/a", "X-Kind: one\r\n").body, "3");
  EXPECT_EQ(edge.get("/a", "X-Kind: two\r\n").body, "4");
  EXPECT_EQ(edge.get("/a", "X-Kind: one\r\n").body, "3");
}

TEST_F(PurgeFlow, AMarkerOfWhatIsNotSharedIsPurgedToo) {
  versions.fields = "Cache-Control: no-store\r\nSurrogate-Key: red\r\n";
  Edge edge(origin);
  edge.get("/a");
  EXPECT_TRUE(has(edge.get("/a").field("Cache-Status"), "fwd=bypass"));
  edge.purge(1, kHard, PurgeScope::kTag, "red");
  EXPECT_FALSE(has(edge.get("/a").field("Cache-Status"), "fwd=bypass"));
}

TEST_F(PurgeFlow, MoreTagsThanAreRememberedCountAsAll) {
  Edge edge(origin, "tags_max: 1");
  edge.get("/a");
  edge.purge(1, kHard, PurgeScope::kTag, "green");
  EXPECT_EQ(edge.get("/a").body, "2");
  edge.purge(2, kHard, PurgeScope::kTag, "any other");
  edge.purge(3, kHard, PurgeScope::kTag, "any-other");
  EXPECT_EQ(edge.get("/a").body, "3");
}

}  // namespace
}  // namespace meridian::edge
