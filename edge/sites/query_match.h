#pragma once

#include <cstdint>
#include <string_view>

// Whether query parameter names are compared case-sensitively.
//
// Applications parse queries differently. PHP reads "a.b", "a b" and "a[b" as "a_b". PHP and Rack read "a[]"
// and "a[x]" as "a", and Rack 2 reads "[a]" as "a". ASP.NET ignores the case of names. Some split at ";". Of
// a repeated name, some take the first value and some the last.
namespace meridian::edge {

enum class NameCase : std::uint8_t { kExact, kIgnored };

// Returns true if any common web framework might parse the query as having a parameter that matches the
// patterns `name` and `value`.
bool query_may_have_parameter(std::string_view query, std::string_view name, std::string_view value,
                              NameCase name_case);

// Returns true if the query has the parameter as written, and no common web framework would read another
// value for it.
bool query_certainly_has_parameter(std::string_view query, std::string_view name, std::string_view value);

}  // namespace meridian::edge
