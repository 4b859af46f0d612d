#include "edge/sites/guarded_paths.h"

#include <algorithm>
#include <utility>

#include "edge/access/path_interpretations.h"

namespace meridian::edge {
namespace {

PathPatterns expand_patterns(const std::vector<PathPatterns::Pattern>& patterns,
                             std::vector<std::string> (*expand)(std::string_view)) {
  std::vector<PathPatterns::Pattern> expanded;
  for (const PathPatterns::Pattern& pattern : patterns) {
    for (std::string& text : expand(pattern.text)) expanded.push_back({std::move(text), pattern.number});
  }
  return PathPatterns(std::move(expanded));
}

void find_each_once(const PathPatterns& patterns, std::span<const std::string_view> readings,
                    std::vector<std::uint32_t>& to) {
  to.clear();
  for (const std::string_view reading : readings) patterns.find(reading, to);
  if (to.size() < 2) return;
  std::sort(to.begin(), to.end());
  to.erase(std::unique(to.begin(), to.end()), to.end());
}

}  // namespace

GuardedPaths::GuardedPaths(const std::vector<PathPatterns::Pattern>& patterns)
    : spellings_(expand_patterns(patterns, normalized_patterns)),
      with_path_info_(expand_patterns(patterns, patterns_with_subpaths)) {}

void GuardedPaths::find(std::span<const std::string_view> readings, std::vector<std::uint32_t>& to) const {
  find_each_once(with_path_info_, readings, to);
}

void GuardedPaths::find_without_path_info(std::span<const std::string_view> readings,
                                          std::vector<std::uint32_t>& to) const {
  find_each_once(spellings_, readings, to);
}

}  // namespace meridian::edge
