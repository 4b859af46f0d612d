#include "config/rules/query_match.h"

#include <algorithm>
#include <string>

#include "lib/base/work_budget.h"
#include "lib/http/message.h"
#include "lib/http/text/chars.h"
#include "lib/http/text/pattern.h"
#include "lib/http/url/percent_decoding.h"

namespace meridian::config {
namespace {

// Decodes form URL encoding. Returns `text` itself if nothing is encoded, and otherwise a view of `buffer`.
std::string_view form_decoded(std::string_view text, std::string& buffer) {
  if (text.find_first_of("%+") == std::string_view::npos) return text;
  buffer.clear();
  while (!text.empty()) buffer += http::consume_percent_decoded(text, http::PlusSign::kSpace);
  return buffer;
}

bool is_bracket(char c) { return c == '[' || c == ']'; }

bool has_one_name_reading(std::string_view name) {
  return std::none_of(name.begin(), name.end(),
                      [](char c) { return c == '.' || c == ' ' || c == '\0' || is_bracket(c); });
}

// Trims a parameter name as PHP does: skips leading spaces, and ends the name at a NUL.
std::string_view trimmed_name(std::string_view name) {
  name = name.substr(0, name.find('\0'));
  return name.substr(std::min(name.find_first_not_of(' '), name.size()));
}

// Normalizes a nested parameter name for comparison. Each non-empty key is followed by "[", and dots and
// spaces in the first key become "_", as in PHP. So "a.b[x][]" becomes "a_b[x[".
std::string nested_keys(std::string_view name) {
  std::string keys;
  bool is_first_key = true;
  for (const char c : trimmed_name(name)) {
    if (!is_bracket(c)) {
      keys += is_first_key && (c == '.' || c == ' ') ? '_' : c;
    } else if (!keys.empty() && keys.back() != '[') {
      keys += '[';
      is_first_key = false;
    }
  }
  if (!keys.ends_with('[')) keys += '[';
  return keys;
}

// Like http::matches_pattern(), but can ignore case. Compares in place instead of lower-casing the strings,
// because a cache hit must not allocate.
bool name_matches(std::string_view pattern, std::string_view name, NameCase name_case) {
  if (name_case == NameCase::kExact) return http::matches_pattern(pattern, name);
  std::size_t star = pattern.find('*');
  if (star == std::string_view::npos) return http::equals_ignoring_case(pattern, name);
  if (!http::equals_ignoring_case(pattern.substr(0, star), name.substr(0, star))) return false;
  name.remove_prefix(star);
  pattern.remove_prefix(star + 1);
  while ((star = pattern.find('*')) != std::string_view::npos) {
    while (!http::equals_ignoring_case(pattern.substr(0, star), name.substr(0, star))) {
      if (name.empty() || !spend_work(4 + star, "matching the query")) return false;
      name.remove_prefix(1);
    }
    name.remove_prefix(star);
    pattern.remove_prefix(star + 1);
  }
  return name.size() >= pattern.size() &&
         http::equals_ignoring_case(pattern, name.substr(name.size() - pattern.size()));
}

bool may_be_read_as(std::string_view name, std::string_view wanted, NameCase name_case) {
  if (name_matches(wanted, name, name_case)) return true;
  if (has_one_name_reading(name) && has_one_name_reading(wanted)) return false;
  if (std::any_of(wanted.begin(), wanted.end(), is_bracket) &&
      std::none_of(name.begin(), name.end(), is_bracket))
    return false;
  const std::string wanted_keys = nested_keys(wanted) += '*';
  if (name_matches(wanted_keys, nested_keys(name), name_case)) return true;
  // If a "[" has no closing "]", PHP replaces it with "_": "a[b" becomes "a_b".
  std::string flat(trimmed_name(name));
  const std::size_t open = flat.find('[');
  if (open == std::string::npos || flat.find(']', open) != std::string::npos) return false;
  std::replace(flat.begin(), flat.end(), '[', '_');
  return name_matches(wanted_keys, nested_keys(flat), name_case);
}

// Returns true if test(decoded name, encoded value) holds for some parameter.
template <class Test>
bool any_parameter(std::string_view query, std::string_view separators, const Test& test) {
  std::string buffer;
  for (std::size_t at = 0; at < query.size();) {
    const std::size_t end = std::min(query.find_first_of(separators, at), query.size());
    const std::string_view part = query.substr(at, end - at);
    const std::size_t equals = std::min(part.find('='), part.size());
    if (!part.empty() &&
        test(form_decoded(part.substr(0, equals), buffer), part.substr(std::min(equals + 1, part.size()))))
      return true;
    at = end + 1;
  }
  return false;
}

bool value_matches(const http::TextPattern& pattern, std::string_view encoded) {
  std::string buffer;
  return pattern.matches_everything() || pattern.matches(form_decoded(encoded, buffer));
}

// Looks for a parameter that some web framework might read as `name`. If `matches` is true, returns true if
// such a parameter matches `value`. If `matches` is false, returns true if one has a different value.
bool any_reading_has(std::string_view query, std::string_view name, const http::TextPattern& value,
                     NameCase name_case, bool matches) {
  const auto test = [&](std::string_view found, std::string_view encoded) {
    return spend_work(32 + 8 * name.size(), "matching the query") && may_be_read_as(found, name, name_case) &&
           value_matches(value, encoded) == matches;
  };
  if (!spend_work(16 * query.size() + value.text().size(), "matching the query")) return false;
  // Some frameworks also split the query at ";", so try that too. Skip it if the configured value contains
  // ";", because this origin then evidently does not split there.
  const bool splits =
      query.find(';') != std::string_view::npos && value.text().find(';') == std::string_view::npos;
  return any_parameter(query, "&", test) || (splits && any_parameter(query, "&;", test));
}

}  // namespace

bool query_may_have_parameter(std::string_view query, std::string_view name, const http::TextPattern& value,
                              NameCase name_case) {
  return any_reading_has(query, name, value, name_case, true);
}

bool query_certainly_has_parameter(std::string_view query, std::string_view name,
                                   const http::TextPattern& value) {
  const auto is_literal = [&](std::string_view found, std::string_view encoded) {
    return http::matches_pattern(name, found) && value_matches(value, encoded);
  };
  return any_parameter(query, "&", is_literal) &&
         !any_reading_has(query, name, value, NameCase::kIgnored, false);
}

}  // namespace meridian::config
