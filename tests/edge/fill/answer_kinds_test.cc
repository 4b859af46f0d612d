#include "edge/fill/answer_kinds.h"

#include <gtest/gtest.h>

#include <set>

namespace meridian::edge {
namespace {

using Last = AnswerKinds::Last;

using Asker = AnswerKinds::Asker;

std::uint64_t kind(std::string_view key, Asker asker = Asker::kStranger) {
  return AnswerKinds::kind_of(key, asker);
}

TEST(AnswerKinds, WhatIsOfOneKind) {
  EXPECT_EQ(kind("http://a.test/poll?since=1"), kind("http://a.test/poll?since=2/3.x"));
  EXPECT_EQ(kind("http://a.test/live/7.ts"), kind("http://a.test/live/8.ts?x"));
  const std::set<std::uint64_t> different = {kind("http://a.test/"),
                                             kind("http://a.test/poll"),
                                             kind("http://a.test/poll", Asker::kPerson),
                                             kind("http://b.test/poll"),
                                             kind("http://a.test/poll/"),
                                             kind("http://a.test/live/7.ts"),
                                             kind("http://a.test/live/7.js"),
                                             kind("http://a.test/other/7.ts"),
                                             kind("http://a.test/a.b/poll"),
                                             kind("http://a.test/a.b/other")};
  EXPECT_EQ(different.size(), 10U);
}

TEST(AnswerKinds, RemembersTheLast) {
  AnswerKinds kinds;
  const std::uint64_t page = kind("http://a.test/");
  EXPECT_EQ(kinds.last(page), Last::kUnknown);
  kinds.note(page, Last::kAlone);
  EXPECT_EQ(kinds.last(page), Last::kAlone);
  kinds.note(page, Last::kShared);
  EXPECT_EQ(kinds.last(page), Last::kShared);
  EXPECT_EQ(kinds.last(kind("http://a.test/", Asker::kPerson)), Last::kUnknown);
}

// A kind that has lost its place is unknown, and never taken for the one that has it.
TEST(AnswerKinds, HasRoomForSoMany) {
  AnswerKinds kinds;
  const auto nth = [](int i) { return kind("http://a.test/" + std::to_string(i)); };
  for (int i = 0; i < 100'000; ++i) kinds.note(nth(i), i % 2 == 0 ? Last::kShared : Last::kAlone);
  int known = 0;
  for (int i = 0; i < 100'000; ++i) {
    const Last last = kinds.last(nth(i));
    if (last == Last::kUnknown) continue;
    ++known;
    ASSERT_EQ(last, i % 2 == 0 ? Last::kShared : Last::kAlone) << i;
  }
  EXPECT_GT(known, 10'000);
  EXPECT_LE(known, 1 << 14);
}

}  // namespace
}  // namespace meridian::edge
