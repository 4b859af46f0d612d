#pragma once

#include <string_view>
#include <vector>

// Parsing of the Link header (RFC 8288).
namespace meridian::http {

// Appends the links in a Link value that browsers act on in 103 Early Hints (RFC 8297): preload,
// modulepreload and preconnect. Each result is a view into `value` and includes its parameters. Stops at the
// first malformed link.
void find_early_hint_links(std::string_view value, std::vector<std::string_view>& to);

}  // namespace meridian::http
