#pragma once

#include <cstdint>
#include <string_view>

// Matches a parameter's name and value, both patterns, against a query. Apps disagree on how to read a query:
// PHP reads "a.b", "a b" and "a[b" as "a_b", PHP and Rack read "a[]" and "a[x]" as "a", Rack 2 reads "[a]" as
// "a", ASP.NET ignores the case of names, some split at ";", and of a repeated name some take the first value
// and some the last.
namespace meridian::edge {

enum class NameCase : std::uint8_t { kExact, kIgnored };

// Returns true if any of these interpretations of the query contains the parameter.
bool query_may_have_parameter(std::string_view query, std::string_view name, std::string_view value,
                              NameCase name_case);

// Returns true if the query has the parameter as written, and no interpretation yields another value for it.
bool query_certainly_has_parameter(std::string_view query, std::string_view name, std::string_view value);

}  // namespace meridian::edge
