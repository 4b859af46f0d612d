#pragma once

#include <string_view>

#include "lib/http/message.h"

// Functions that guard against compression side channels: the size of a compressed body can leak its content
// to a page on another site.
namespace meridian::coding {

// Returns true if a page on another site caused the request, other than by top-level navigation. Such a page
// can repeat requests and infer a secret in a personalized response from the compressed response sizes
// (BREACH).
//
// Uses the Sec-Fetch-Site header. If that is absent, compares Origin and Referer with `authority`.
bool is_cross_site_subrequest(const http::FieldList& request, std::string_view authority);

// Returns true if a dictionary-compressed (delta) response is safe to send: the requesting page may read the
// response anyway, so its size leaks nothing (RFC 9842 section 9.3.3). `allowed_origin` is the response's
// Access-Control-Allow-Origin.
bool is_dictionary_compression_safe(const http::FieldList& request, std::string_view allowed_origin);

}  // namespace meridian::coding
