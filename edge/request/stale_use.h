#pragma once

#include <string_view>

#include "edge/fill/fill.h"
#include "edge/request/request_state.h"

// When a stale copy answers in place of an origin that fails or is slow (RFC 5861 section 4). The response,
// the site's policy or the request itself may allow that, so each reader of a fill decides for itself.
namespace meridian::edge {

// Why the request's stored response answers in place of the fill's failure, as a detail of Cache-Status.
// Empty: it does not. Notes the origin's status in the request's outcome.
std::string_view why_stale_if_error(RequestState& state, const Fill& fill, const Fill::View& view);

// Whether the stored response may answer while the origin is only slow. A response that must be confirmed
// each time, as the client or its lifetime says, is worth the wait.
bool may_use_stale(const RequestState& state);

}  // namespace meridian::edge
