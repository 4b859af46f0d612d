#pragma once

#include <cstdint>
#include <string_view>

// Reasons for rejecting an HTTP message. Each is declared in bad_message.def, with the token used wherever it
// is reported.
namespace meridian::http {

enum class BadMessageReason : std::uint8_t {
#define BAD(id, token, status, explanation) id,
#include "lib/http/bad_message.def"
#undef BAD
};

inline constexpr std::size_t kBadMessageCount = 0
#define BAD(id, token, status, explanation) +1
#include "lib/http/bad_message.def"
#undef BAD
    ;

std::string_view reason_token(BadMessageReason reason);
std::string_view reason_explanation(BadMessageReason reason);
int bad_message_status(
    // Returns the HTTP status to send when a request is rejected for `reason`. If an upstream response is
    // rejected instead, the client always gets 502.
    BadMessageReason reason);

}  // namespace meridian::http
