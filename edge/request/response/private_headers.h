#pragma once

#include <string>
#include <string_view>

namespace meridian::edge {

// Sets `to` to the lines of `block`, changed so that no cache between the edge and the client stores the
// response.
void make_headers_private(std::string_view block, std::string& to);
// Replaces the caching headers with no-store. Call after the site's edits, which may have set a lifetime.
void forbid_caching(std::string& block);

}  // namespace meridian::edge
