#pragma once

#include <array>
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace meridian::edge {

// The ways in which apps may read a path. The origin gets a path as the client wrote it,
// and servers differ: some decode "%2F" or take "\" for "/", merge slashes, drop
// ";parameters", ignore case, or drop dots, spaces and "::$DATA" at the end of a name. A
// requirement applies if any of these readings matches. The memory is used again by the
// next path.
class PathInterpretations {
 public:
  // `path`: without the query; it must outlive the use of all(). False: a reading has a segment "." or "..",
  // or a NUL. Some apps resolve such segments and others do not, in too many ways to try them all.
  bool interpret(std::string_view path);
  std::span<const std::string_view> all() const { return {readings_.data(), count_}; }
  // Returns the most normalised reading, which all spellings of a path share.
  std::string_view shortest() const;

 private:
  static constexpr std::size_t kMax = 6;

  bool add_normalized(std::string_view folded);

  std::array<std::string_view, kMax> readings_;
  std::array<std::string, kMax> texts_;
  std::size_t count_ = 0;
  std::string stripped_;
  std::string folded_;
};

// Returns true if all servers that resolve the dot segments of this path get the same result.
bool dot_segments_are_unambiguous(std::string_view path);

// Returns the part of a reading that one of `patterns` names, without trailing path info. Returns the whole
// reading if there is no such part.
std::string_view without_path_info(std::string_view reading, std::span<const std::string> patterns);

// The patterns that match the readings of every path that this pattern matches. "/admin/*" includes "/admin".
std::vector<std::string> normalized_patterns(std::string_view pattern);
// The same, and what lies below: many servers hand "/admin.php/x" to "/admin.php".
std::vector<std::string> patterns_with_subpaths(std::string_view pattern);

}  // namespace meridian::edge
