#pragma once

#include <algorithm>
#include <string>
#include <string_view>

#include "lib/base/result.h"

// Tokenizing of the lab's console commands.
namespace meridian::lab {

// Removes and returns the next space-separated word of `line`, or "" at the end of the line.
inline std::string_view consume_word(std::string_view& line) {
  line.remove_prefix(std::min(line.find_first_not_of(' '), line.size()));
  const std::string_view word = line.substr(0, line.find(' '));
  line.remove_prefix(word.size());
  return word;
}

inline Failure unexpected_word_error(std::string_view word, std::string_view expected) {
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
              "'" + std::string(word) + "': expected " + std::string(expected));
}

}  // namespace meridian::lab
