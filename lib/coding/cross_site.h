#pragma once

#include <string_view>

#include "lib/http/message.h"

// Checks against compression side channels: the size of a compressed body can leak its content to a page on
// another site.
namespace meridian::coding {

// Returns true if a page on another site caused the request, other than by top-level navigation. Such a page
// can repeat requests until the sizes reveal a secret in a personalized response (BREACH). Without
// Sec-Fetch-Site, Origin and Referer are compared with `authority`.
bool is_cross_site_subrequest(const http::FieldList& request, std::string_view authority);

// Returns true if a dictionary-compressed (delta) response is safe to send: the requesting page may read the
// response anyway, so its size leaks nothing (RFC 9842 section 9.3.3). `allowed_origin` is the response's
// Access-Control-Allow-Origin.
bool is_delta_response_safe(const http::FieldList& request, std::string_view allowed_origin);

}  // namespace meridian::coding
