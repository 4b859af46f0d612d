#pragma once

#include <cstdint>
#include <span>
#include <string_view>
#include <vector>

#include "edge/sites/path_patterns.h"

namespace meridian::edge {

// The paths covered by guards, that is, by `require`, `limit` and `client_certificate`. A guard covers every
// spelling of its patterns (PathInterpretations), and also trailing path info, because many servers route
// "/login.php/x" to "/login.php". Immutable.
class ProtectedPathMatcher {
 public:
  explicit ProtectedPathMatcher(const std::vector<PathPatternMatcher::Pattern>& patterns);

  // Sets `to` to the numbers of the guards that cover any of the path's interpretations in `readings`,
  // ascending and without duplicates.
  void find(std::span<const std::string_view> readings, std::vector<std::uint32_t>& to) const;
  // As find(), but leaves out the guards that cover the path only as path info.
  void find_without_path_info(std::span<const std::string_view> readings,
                              std::vector<std::uint32_t>& to) const;

 private:
  PathPatternMatcher spellings_;
  PathPatternMatcher with_path_info_;  // the patterns of `spellings_`, plus those with trailing path info
};

}  // namespace meridian::edge
