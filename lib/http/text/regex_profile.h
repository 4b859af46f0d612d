#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>

namespace meridian::http {

// The worst-case cost of a search, in the units of WorkBudget. In an expression that begins with "^", the
// states before the first loop are active only at the start of the text.
struct RegexSearchCost {
  std::uint64_t of_text(std::uint64_t bytes) const {
    return per_byte * (bytes + 1) + std::min(prefix_per_byte * (bytes + 1), prefix_total);
  }
  void add(const RegexSearchCost& other) {
    per_byte += other.per_byte, prefix_per_byte += other.prefix_per_byte, prefix_total += other.prefix_total;
  }
  std::uint64_t per_byte = 0, prefix_per_byte = 0, prefix_total = 0;
};

// The properties of a regular expression that follow from its text. RE2's own figures would differ between
// its versions, and are known only after compiling. Costs are in the units of WorkBudget.
struct RegexProfile {
  std::uint64_t atoms = 0;  // with counted repetitions expanded
  std::uint64_t compile_cost = 0;
  RegexSearchCost search_cost;
  bool has_loop = false;      // false if no match is longer than `atoms`
  std::string required_text;  // every match contains it, if case is ignored; may be empty
};

// Takes linear time, and accepts invalid expressions.
RegexProfile profile_regex(std::string_view expression);

}  // namespace meridian::http
