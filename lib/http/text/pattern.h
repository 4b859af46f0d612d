#pragma once

#include <string>
#include <string_view>
#include <vector>

// Glob matching: "*" matches zero or more characters, and every other character matches itself.
// Matching spends from the current WorkBudget.
namespace meridian::http {

bool matches_pattern(std::string_view pattern, std::string_view text);

// Matches a name against a list of patterns, of which those with "!" in front are exceptions. A list of only
// exceptions matches all other names.
bool matches_name_list(const std::vector<std::string>& patterns, std::string_view name);

// Like matches_pattern(), and stores the text matched by each "*" in `stars`. Each "*" matches as little as
// possible, except the last, which matches the rest.
bool match_pattern_with_captures(std::string_view pattern, std::string_view text,
                                 std::vector<std::string_view>& stars);

}  // namespace meridian::http
