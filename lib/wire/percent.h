#pragma once

#include <string>
#include <string_view>

namespace meridian::wire {

// Percent-encodes (RFC 3986) every character that may be special in a path segment or a query.
std::string percent_encode(std::string_view text);

}  // namespace meridian::wire
