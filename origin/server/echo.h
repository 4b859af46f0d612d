#pragma once

#include <string>
#include <string_view>

#include "lib/http/message.h"
#include "origin/server/generated.h"

namespace meridian::origin {

// Returns the received request as JSON: method, target, version, authority, peer, headers in order, and the
// body's size and digest.
std::string format_request_as_json(const http::RequestHead& head, std::string_view peer,
                                   const BodyDigest& body);

}  // namespace meridian::origin
