#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

// Regular expressions by which cache plugins select what to purge, for caches that compare them with
// everything stored. An edge does not: it reads which texts an expression stands for, as its sender means it.
// A dot without an escape is a dot, as plugins insert names as they are, and a "*" at the end stands for
// anything. Pure functions; none returns a value for an expression that selects anything else, such as an
// ending.
namespace meridian::edge {

// A path with its query, or the beginning of such.
struct SelectedPath {
  std::string text;
  bool is_prefix = false;
  bool operator==(const SelectedPath&) const = default;
  bool operator<(const SelectedPath& other) const {
    return std::tie(text, is_prefix) < std::tie(other.text, other.is_prefix);
  }
};
// "/blog/.*", "^/(a|b)$", ".*". Without "$", the path is a prefix.
std::optional<std::vector<SelectedPath>> parse_path_expression(std::string_view expression);

// Whole names, in order; `all`: everything that has any.
struct SelectedNames {
  bool all = false;
  std::vector<std::string> names;
  bool operator==(const SelectedNames&) const = default;
};
// Reads an expression for a list of tags: "((^|,)a(,|$))|((^|,)b(,|$))", "a|b", "a b", ".*".
std::optional<SelectedNames> parse_tag_expression(std::string_view expression);
// "^(www\.example\.test|example\.test)$", ".*".
std::optional<SelectedNames> parse_host_expression(std::string_view expression);

}  // namespace meridian::edge
