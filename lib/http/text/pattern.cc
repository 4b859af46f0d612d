#include "lib/http/text/pattern.h"

#include <algorithm>
#include <cstring>

#include "lib/base/work_budget.h"

namespace meridian::http {

namespace {

// Takes linear time. `on_star` receives the text of each "*".
template <class OnStar>
bool match_wildcards(std::string_view pattern, std::string_view text, const OnStar& on_star) {
  if (!spend_work(16 + pattern.size(), "matching patterns")) return false;
  const std::size_t first = pattern.find('*');
  if (first == std::string_view::npos) return pattern == text;
  const std::size_t last = pattern.rfind('*');
  const std::string_view tail = pattern.substr(last + 1);
  if (!text.starts_with(pattern.substr(0, first)) || text.size() < first + tail.size() ||
      !text.ends_with(tail))
    return false;
  text = text.substr(first, text.size() - first - tail.size());
  pattern = pattern.substr(first, last - first + 1);
  if (first != last && !spend_work(8 * pattern.size() + 4 * text.size(), "matching patterns")) return false;
  // Match each literal between two stars at its first occurrence.
  while (pattern.size() > 1) {
    const std::size_t length = pattern.find('*', 1) - 1;
    if (length > text.size()) return false;
    std::size_t at = 0;
    if (length != 0) {
      const void* const found = memmem(text.data(), text.size(), pattern.data() + 1, length);
      if (found == nullptr) return false;
      at = static_cast<std::size_t>(static_cast<const char*>(found) - text.data());
    }
    on_star(text.substr(0, at));
    text.remove_prefix(at + length);
    pattern.remove_prefix(length + 1);
  }
  on_star(text);
  return true;
}

}  // namespace

bool matches_pattern(std::string_view pattern, std::string_view text) {
  return match_wildcards(pattern, text, [](std::string_view) {});
}

bool matches_name_list(const std::vector<std::string>& patterns, std::string_view name) {
  if (patterns.empty() || is_over_budget()) return false;
  bool is_listed = false;
  bool has_only_exceptions = true;
  for (const std::string_view pattern : patterns) {
    if (!pattern.starts_with('!')) {
      has_only_exceptions = false;
      is_listed = is_listed || matches_pattern(pattern, name);
    } else if (matches_pattern(pattern.substr(1), name)) {
      return false;
    }
  }
  return is_listed || has_only_exceptions;
}

bool match_pattern_with_captures(std::string_view pattern, std::string_view text,
                                 std::vector<std::string_view>& stars) {
  stars.clear();
  return match_wildcards(pattern, text, [&stars](std::string_view star) { stars.push_back(star); });
}

}  // namespace meridian::http
