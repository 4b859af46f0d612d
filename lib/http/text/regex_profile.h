#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace meridian::http {

// The properties of a regular expression that follow from its text. RE2's own figures would differ between
// its versions, and are known only after compiling. Costs are in the units of WorkBudget.
struct RegexProfile {
  std::uint64_t atoms = 0;  // with counted repetitions expanded
  std::uint64_t compile_cost = 0;
  std::uint64_t cost_per_byte = 0;  // of a search in which all states are active
  bool has_loop = false;            // false if no match is longer than `atoms`
  std::string required_text;        // every match contains it, if case is ignored; may be empty
};

// Takes linear time, and accepts invalid expressions.
RegexProfile profile_regex(std::string_view expression);

}  // namespace meridian::http
