#pragma once

#include <string>
#include <string_view>

#include "control-plane/log/tokens.h"
#include "lib/base/result.h"
#include "lib/wire/purge.h"

namespace meridian::control {

// Reads the body of POST /v1/purges: {"mode": "hard" | "soft", "targets": [...]}, or a single target with
// "mode" in the outermost object. The default mode is hard. With "targets" there may be a "challenge". URLs
// are brought into the form of a cache key (http::make_key). Errors name the target.
[[nodiscard]] Result<wire::Purge> parse_purge_request(std::string_view body);

// A URL, or the prefix of one, in the form of a cache key.
[[nodiscard]] Result<std::string> normalize_purge_url(std::string_view url);

// Why a token may not make a purge; "" when it may.
std::string purge_denial_reason(const ApiToken& token, const wire::Purge& purge);

// The idempotency key of one entry of a request: the caller's key with the token and the number of the part.
// The key of the last part is marked, so that a request with more or fewer parts has other keys.
std::string part_idempotency_key(const ApiToken& token, std::string_view key, std::size_t part, bool is_last);

}  // namespace meridian::control
