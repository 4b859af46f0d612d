#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

// Parses the regular expressions that CMS cache plugins send to select what to purge. Other caches match them
// against every stored object. The edge instead expands each into literal strings: "^/(a|b)$" becomes "/a"
// and "/b".
//
// An unescaped dot is a literal dot, because plugins do not escape names. A trailing "*" matches anything.
//
// The functions are pure. They return nullopt if an expression cannot be written as exact names or path
// prefixes, for example if it selects by suffix.
namespace meridian::edge {

// A path with its query, or a prefix of one.
struct PurgePathOrPrefix {
  std::string text;
  bool is_prefix = false;
  bool operator==(const PurgePathOrPrefix&) const = default;
  bool operator<(const PurgePathOrPrefix& other) const {
    return std::tie(text, is_prefix) < std::tie(other.text, other.is_prefix);
  }
};
// Expands a path expression such as "/blog/.*", "^/(a|b)$" or ".*". Without "$", the path is a prefix.
std::optional<std::vector<PurgePathOrPrefix>> parse_path_expression(std::string_view expression);

// The tags or host names that a purge selects, sorted. If `all` is true, the expression matches every tag or
// host.
struct PurgeTagOrHostSet {
  bool all = false;
  std::vector<std::string> names;
  bool operator==(const PurgeTagOrHostSet&) const = default;
};
// Expands a tag expression such as "((^|,)a(,|$))|((^|,)b(,|$))", "a|b", "a b" or ".*".
std::optional<PurgeTagOrHostSet> parse_tag_expression(std::string_view expression);
// Expands a host expression such as "^(www\.example\.test|example\.test)$" or ".*".
std::optional<PurgeTagOrHostSet> parse_host_expression(std::string_view expression);

}  // namespace meridian::edge
