#pragma once

#include <string>
#include <string_view>

#include "config/kinds.h"

// Edits to the response headers that clients get: the site's `response_headers` for a given status, and
// Cache-Control: private.
namespace meridian::edge {

// Appends the lines of `block` without the headers that are replaced or removed.
void append_unedited_headers(std::string_view block, const config::HeaderValues::Value& edits, int status,
                             std::string& to);
// Appends the headers that `edits` sets for this status.
void append_configured_headers(const config::HeaderValues::Value& edits, int status, std::string& to);

// Sets `to` to the lines of `block`, changed so that no cache between the edge and the client stores the
// response.
void make_headers_private(std::string_view block, std::string& to);

}  // namespace meridian::edge
