#pragma once

#include <string>
#include <string_view>

namespace meridian::edge {

// Returns true for headers that give shared caches their own lifetime, such as CDN-Cache-Control (RFC 9213).
bool is_for_shared_caches(std::string_view name);

// Sets `to` to the lines of `block`, changed so that no cache between the edge and the client stores the
// response.
void make_headers_private(std::string_view block, std::string& to);

}  // namespace meridian::edge
