#include "lib/http/text/regex_memory.h"

#include <gtest/gtest.h>

#include <thread>

#include "lib/http/text/regex.h"

namespace meridian::http {
namespace {

TEST(RegexMemory, EvictionDuringSearchesChangesNoResult) {
  RegexMemory::set_permanent_allowance(0);
  std::vector<RegexSet::Member> members(8, {Regex::compile("z").value(), 0});
  const Regex regex = Regex::compile("a(b+)").value();
  members.push_back({regex, 1});
  const RegexSet set(members);
  RegexMemory::set_permanent_allowance(UINT64_MAX);
  EXPECT_TRUE(regex.is_valid_replacement("\\1"));
  EXPECT_FALSE(regex.is_valid_replacement("\\2"));
  const auto search = [&] {
    std::vector<std::uint32_t> found;
    set.find("xabb", found);
    EXPECT_EQ(found, std::vector<std::uint32_t>{1});
    std::vector<std::string_view> groups;
    EXPECT_TRUE(regex.match("xabb", groups) && groups[0] == "bb");
    std::string text = "abb ab";
    regex.replace_all("<\\1>", text);
    EXPECT_EQ(text, "<bb> <b>");
  };
  search();
  EXPECT_TRUE(RegexMemory::evict_programs());
  EXPECT_FALSE(RegexMemory::evict_programs());
  std::thread searcher([&] {
    for (int i = 0; i < 200; ++i) search();
  });
  for (int i = 0; i < 200; ++i) {
    RegexMemory::evict_programs();
    std::this_thread::yield();
  }
  searcher.join();
}

}  // namespace
}  // namespace meridian::http
