#include <gtest/gtest.h>

#include <algorithm>
#include <random>

#include "config/rules/path_pattern_matcher.h"
#include "lib/http/pattern.h"

namespace meridian::edge {
namespace {

std::vector<std::uint32_t> found(const config::PathPatternMatcher& patterns, std::string_view path) {
  std::vector<std::uint32_t> numbers;
  patterns.find(path, numbers);
  std::sort(numbers.begin(), numbers.end());
  return numbers;
}

TEST(PathPatterns, FindsAllThatMatch) {
  const config::PathPatternMatcher patterns(
      {{"/a/*", 0}, {"*.css", 1}, {"/a/b.css", 2}, {"*", 3}, {"/*/b*", 4}, {"*b.c*", 5}, {"/", 6}});
  EXPECT_EQ(found(patterns, "/a/b.css"), (std::vector<std::uint32_t>{0, 1, 2, 3, 4, 5}));
  EXPECT_EQ(found(patterns, "/"), (std::vector<std::uint32_t>{3, 6}));
  EXPECT_EQ(found(patterns, "/a"), (std::vector<std::uint32_t>{3}));
  EXPECT_TRUE(found(config::PathPatternMatcher({}), "/a").empty());
}

// Short texts of few letters, so that many match, by each side, exactly and not at all.
TEST(PathPatterns, AgreesWithComparingOneByOne) {
  std::mt19937 random(20'261'221);
  const auto text = [&](std::string_view letters, std::size_t most) {
    std::string made;
    for (std::size_t size = random() % (most + 1); made.size() < size;)
      made += letters[random() % letters.size()];
    return made;
  };
  std::size_t matches = 0;
  for (int round = 0; round < 200; ++round) {
    std::vector<config::PathPatternMatcher::Pattern> list;
    for (std::uint32_t i = 0; i < 40; ++i) list.push_back({text("/aab*", 8), i});
    const config::PathPatternMatcher patterns(list);
    for (int i = 0; i < 40; ++i) {
      const std::string path = "/" + text("/aab", 10);
      std::vector<std::uint32_t> expected;
      for (const config::PathPatternMatcher::Pattern& pattern : list) {
        if (http::matches_pattern(pattern.text, path)) expected.push_back(pattern.number);
      }
      EXPECT_EQ(found(patterns, path), expected) << path;
      matches += expected.size();
    }
  }
  EXPECT_GT(matches, 1000U);
}

}  // namespace
}  // namespace meridian::edge
