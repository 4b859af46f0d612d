#pragma once

#include <string>
#include <string_view>

#include "config/kinds.h"

// Changes of a response's headers for clients: the site's `response_headers` for an answer with this status,
// and `private`.
namespace meridian::edge {

// Appends the lines of `block` without the headers that are replaced or removed.
void append_unedited_headers(std::string_view block, const config::HeaderValues::Value& edits, int status,
                             std::string& to);
// Appends the headers that are set.
void append_configured_headers(const config::HeaderValues::Value& edits, int status, std::string& to);

// Sets `to` to the lines of `block`, changed so that no cache between the edge and the client stores the
// response.
void make_headers_private(std::string_view block, std::string& to);

}  // namespace meridian::edge
