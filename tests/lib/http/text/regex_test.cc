#include "lib/http/text/regex.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "lib/base/work_budget.h"

namespace meridian::http {
namespace {

TEST(RegexSet, IndexAgreesWithMatchingOneByOne) {
  const std::vector<std::string> of_text = {"ab", "ba", "abab", "AB", "/", ".", "1", "{", "]"};
  const std::vector<std::string> of_regex = {
      "ab",          "ba",  "abab",  "baab",  "ab/", "AB",  "\\.",   ".", "?", "*", "+",
      "|",           "(",   ")",     "(?i)",  "(?:", "{0}", "{0,1}", "{", "[", "]", "[^]a]",
      "[[:alpha:]]", "\\d", "\\x61", "\\141", "\\Q", "\\E", "\\b",   "^", "$"};
  std::mt19937 random(1);
  const auto join = [&](const std::vector<std::string>& pieces) {
    std::string text;
    for (auto count = 1 + random() % 7; count > 0; --count) text += pieces[random() % pieces.size()];
    return text;
  };
  int indexed_matches = 0;
  for (int round = 0; round < 50; ++round) {
    std::vector<RegexSet::Member> members;
    while (members.size() < 100) {
      if (const auto regex = Regex::compile(join(of_regex)))
        members.push_back({*regex, static_cast<std::uint32_t>(members.size())});
    }
    const RegexSet set(members);
    for (int i = 0; i < 100; ++i) {
      // matches() first searches a long text for the required literal, and match() does not.
      const std::string text = join(of_text) + std::string(i % 2 == 0 ? 0 : 40, 'x');
      std::vector<std::string_view> groups;
      std::vector<std::uint32_t> found;
      set.find(text, found);
      for (const auto& [regex, number] : members) {
        const int expected = regex.match(text, groups) ? 1 : 0;
        ASSERT_EQ(regex.matches(text), expected == 1) << regex.expression() << " " << text;
        ASSERT_EQ(std::ranges::count(found, number), expected) << regex.expression() << " " << text;
        if (regex.profile().required_text.size() >= 4) indexed_matches += expected;
      }
    }
  }
  EXPECT_GT(indexed_matches, 1000);
}

TEST(Regex, ReplacesEmptyAndAdjacentMatches) {
  const auto replace = [](std::string_view expression, std::string text) {
    Regex::compile(expression)->replace_all("<\\0>", text);
    return text;
  };
  EXPECT_EQ(replace("b*", "abbc"), "<>a<bb>c<>");
  EXPECT_EQ(replace("^a", "aaa"), "<a>aa");
  EXPECT_EQ(replace("a", "aab"), "<a><a>b");
  EXPECT_EQ(replace(".*", ""), "<>");
}

TEST(Regex, OnlyAnAnchoredPrefixIsCheapForLongTexts) {
  const auto cost = [](std::string_view expression) {
    return profile_regex(expression).search_cost.of_text(100'000);
  };
  EXPECT_LT(cost("^.{100}x"), 1'000'000U);
  for (const char* const expression : {".{100}x", "^a|.{100}x", "^?.{100}x", "^{0}.{100}x", "^.*.{100}x",
                                       "^(.{100})+x", "^.{1,}.{100}x", "(?m)^.{100}x"})
    EXPECT_GT(cost(expression), 80'000'000U) << expression;
}

TEST(Regex, RepetitionCostsWorkInEverySpelling) {
  for (const char* const expression :
       {".{1,900}", "(.{1,30}){1,30}", "[]a]{1,900}", "(.{1,30})(?i){30}", "(.{1,30})\\Q\\E{30}"}) {
    EXPECT_TRUE(Regex::compile(expression)) << expression;
    EXPECT_FALSE(WorkBudget(1'000'000).run([&] { return Regex::compile(expression); })) << expression;
  }
}

}  // namespace
}  // namespace meridian::http
