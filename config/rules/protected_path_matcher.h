#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "config/rules/path_pattern_matcher.h"

namespace meridian::config {

// Matches request paths against the patterns of guards: rules with `require`, `limit` or
// `client_certificate`. A pattern also covers equivalent paths (UrlPathInterpretations) and trailing path
// info, because many servers route "/login.php/x" to "/login.php". Immutable.
class ProtectedPathMatcher {
 public:
  explicit ProtectedPathMatcher(const std::vector<PathPatternMatcher::Pattern>& patterns);

  // Sets `to` to the sorted, unique numbers of the patterns that match any of `readings`. `readings` lists
  // the ways in which origins may normalize one request path.
  void find(std::span<const std::string_view> readings, std::vector<std::uint32_t>& to) const;
  // Like find(), but a pattern must match the whole path: "/login.php" does not match "/login.php/x".
  void find_without_path_info(std::span<const std::string_view> readings,
                              std::vector<std::uint32_t>& to) const;

 private:
  PathPatternMatcher spellings_;
  // Like `spellings_`, but also matches subpaths, such as "/login.php/x" for the pattern "/login.php".
  PathPatternMatcher with_path_info_;
};

// The `except` of a `require`. Immutable.
class ExemptPaths {
 public:
  ExemptPaths() = default;
  explicit ExemptPaths(const std::vector<std::string>& patterns);

  // Returns true if the literal path, and every way in which an origin may normalize it, match a pattern.
  bool contains(std::string_view path, std::span<const std::string_view> readings) const;

 private:
  std::vector<std::string> as_written_;
  std::vector<std::string> normalized_;
};

}  // namespace meridian::config
