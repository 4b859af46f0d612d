#pragma once

#include <string_view>

#include "lib/http/message.h"

// The size of a compressed body tells something about its content. These rules say when a page of another
// site could learn from that.
namespace meridian::coding {

// Whether a page of another site has caused the request, other than by a link that the visitor follows. Such
// a page can repeat requests until the sizes give away a secret in a personal response (BREACH). Without
// Sec-Fetch-Site, Origin and Referer are compared with `authority`.
bool is_cross_site_subrequest(const http::FieldList& request, std::string_view authority);

// Whether the page that asks may read the response, so that a delta tells it nothing new (RFC 9842 section
// 9.3.3). `allowed_origin` is the response's Access-Control-Allow-Origin.
bool may_serve_delta(const http::FieldList& request, std::string_view allowed_origin);

}  // namespace meridian::coding
