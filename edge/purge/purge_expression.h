#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

// Parses the regular expressions that CMS cache plugins send to select what to purge. Other caches match
// these against every stored object; the edge instead expands an expression into the literal strings that its
// sender means. An unescaped dot is a literal dot, because plugins do not escape names, and a trailing "*"
// matches anything. Pure functions; all return nullopt for an expression that selects anything else, such as
// a suffix.
namespace meridian::edge {

// A path with its query, or a prefix of one.
struct PurgePathSelection {
  std::string text;
  bool is_prefix = false;
  bool operator==(const PurgePathSelection&) const = default;
  bool operator<(const PurgePathSelection& other) const {
    return std::tie(text, is_prefix) < std::tie(other.text, other.is_prefix);
  }
};
// Expands a path expression such as "/blog/.*", "^/(a|b)$" or ".*". Without "$", the path is a prefix.
std::optional<std::vector<PurgePathSelection>> parse_path_expression(std::string_view expression);

// A sorted list of exact names. If `all` is true, every object that has any such name is selected.
struct PurgeNameSelection {
  bool all = false;
  std::vector<std::string> names;
  bool operator==(const PurgeNameSelection&) const = default;
};
// Expands a tag expression such as "((^|,)a(,|$))|((^|,)b(,|$))", "a|b", "a b" or ".*".
std::optional<PurgeNameSelection> parse_tag_expression(std::string_view expression);
// Expands a host expression such as "^(www\.example\.test|example\.test)$" or ".*".
std::optional<PurgeNameSelection> parse_host_expression(std::string_view expression);

}  // namespace meridian::edge
