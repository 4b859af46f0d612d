#include "config/rules/protected_path_matcher.h"

#include <algorithm>
#include <utility>

#include "lib/base/work_budget.h"
#include "lib/http/text/pattern.h"
#include "lib/http/url/path_interpretations.h"

namespace meridian::config {
namespace {

PathPatternMatcher expand_patterns(const std::vector<PathPatternMatcher::Pattern>& patterns,
                                   std::vector<std::string> (*expand)(std::string_view)) {
  std::vector<PathPatternMatcher::Pattern> expanded;
  for (const PathPatternMatcher::Pattern& pattern : patterns) {
    if (!spend_work(64 * pattern.text.size(), "indexing patterns")) break;
    for (std::string& text : expand(pattern.text)) expanded.push_back({std::move(text), pattern.number});
  }
  return PathPatternMatcher(std::move(expanded));
}

void find_each_once(const PathPatternMatcher& patterns, std::span<const std::string_view> readings,
                    std::vector<std::uint32_t>& to) {
  to.clear();
  for (const std::string_view reading : readings) patterns.find(reading, to);
  if (to.size() < 2) return;
  if (!spend_work(64 * to.size(), "matching patterns")) return to.clear();
  std::sort(to.begin(), to.end());
  to.erase(std::unique(to.begin(), to.end()), to.end());
}

}  // namespace

ProtectedPathMatcher::ProtectedPathMatcher(const std::vector<PathPatternMatcher::Pattern>& patterns)
    : spellings_(expand_patterns(patterns, http::normalize_path_pattern)),
      with_path_info_(expand_patterns(patterns, http::normalize_pattern_with_subpaths)) {}

void ProtectedPathMatcher::find(std::span<const std::string_view> readings,
                                std::vector<std::uint32_t>& to) const {
  find_each_once(with_path_info_, readings, to);
}

void ProtectedPathMatcher::find_without_path_info(std::span<const std::string_view> readings,
                                                  std::vector<std::uint32_t>& to) const {
  find_each_once(spellings_, readings, to);
}

ExemptPaths::ExemptPaths(const std::vector<std::string>& patterns) : as_written_(patterns) {
  for (const std::string& pattern : patterns) {
    for (std::string& reading : http::normalize_path_pattern(pattern))
      normalized_.push_back(std::move(reading));
  }
}

bool ExemptPaths::contains(std::string_view path, std::span<const std::string_view> readings) const {
  const auto matches_one_of = [](const std::vector<std::string>& patterns, std::string_view text) {
    return std::ranges::any_of(patterns,
                               [text](const std::string& each) { return http::matches_pattern(each, text); });
  };
  return matches_one_of(as_written_, path) && std::ranges::all_of(readings, [&](std::string_view each) {
           return matches_one_of(normalized_, each);
         });
}

}  // namespace meridian::config
