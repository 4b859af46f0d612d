#include "config/rules/protected_path_matcher.h"

#include <algorithm>
#include <utility>

#include "lib/http/path_interpretations.h"

namespace meridian::config {
namespace {

PathPatternMatcher expand_patterns(const std::vector<PathPatternMatcher::Pattern>& patterns,
                                   std::vector<std::string> (*expand)(std::string_view)) {
  std::vector<PathPatternMatcher::Pattern> expanded;
  for (const PathPatternMatcher::Pattern& pattern : patterns) {
    for (std::string& text : expand(pattern.text)) expanded.push_back({std::move(text), pattern.number});
  }
  return PathPatternMatcher(std::move(expanded));
}

void find_each_once(const PathPatternMatcher& patterns, std::span<const std::string_view> readings,
                    std::vector<std::uint32_t>& to) {
  to.clear();
  for (const std::string_view reading : readings) patterns.find(reading, to);
  if (to.size() < 2) return;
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

}  // namespace meridian::config
