#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "edge/sites/path_pattern_matcher.h"

namespace meridian::edge {

// Matches request paths against the patterns of guards: rules with `require`, `limit` or
// `client_certificate`. A pattern also covers equivalent paths (UrlPathInterpretations) and trailing path
// info, because many servers route "/login.php/x" to "/login.php". Immutable.
class ProtectedPathMatcher {
 public:
  explicit ProtectedPathMatcher(const std::vector<PathPatternMatcher::Pattern>& patterns);

  // Sets `to` to the IDs of the guards that match any of `readings`, the forms into which origins may
  // normalize a path. The IDs are sorted and unique.
  void find(std::span<const std::string_view> readings, std::vector<std::uint32_t>& to) const;
  // Like find(), but omits guards that match only a prefix of the path, with the rest as path info.
  void find_without_path_info(std::span<const std::string_view> readings,
                              std::vector<std::uint32_t>& to) const;

 private:
  PathPatternMatcher spellings_;
  PathPatternMatcher with_path_info_;  // the patterns of `spellings_`, plus those with trailing path info
};

}  // namespace meridian::edge
