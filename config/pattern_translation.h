#pragma once

#include <string>
#include <string_view>
#include <vector>

// Translates the syntax of other tools into patterns whose only wildcard is "*". Each function returns a list
// of patterns that together mean the same, or an empty list if there is no short list of that kind.
namespace meridian::config {

using TranslatedPatterns = std::vector<std::string>;

// An expression with "^", "$" or nginx's "~" is open at each end that has no anchor. Any other expression
// describes the whole text.
TranslatedPatterns translate_regex(std::string_view regex);

// Shell braces, as in "*.{css,js}", and "/**/", which stands for zero or more directories.
TranslatedPatterns translate_glob(std::string_view glob);

// Route parameters of web frameworks: ":id", "{id}", "<id>", "[id]", "${id}", "*path", "..." and "%".
bool has_route_parameter(std::string_view route);
TranslatedPatterns translate_route(std::string_view route);

// Returns the non-empty members of a list, without the spaces around them.
TranslatedPatterns split_pattern_list(std::string_view list, std::string_view separators);

}  // namespace meridian::config
