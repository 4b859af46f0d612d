#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// How signatures and tokens write bytes and numbers. A reader returns nothing for any other text.
namespace meridian::signing {

// RFC 4648 section 5, without padding.
std::optional<std::string> from_base64url(std::string_view text);

// Base64 with "-", "_" and "~" in place of "+", "=" and "/".
std::string cloudfront_base64(std::string_view bytes);
std::optional<std::string> from_cloudfront_base64(std::string_view text);

std::optional<std::string> from_hex(std::string_view text);

// Seconds since 1970, in decimal digits.
std::optional<std::int64_t> parse_unix_seconds(std::string_view text);

// A "%" that two hex digits do not follow stands for itself.
std::string percent_decoded(std::string_view text);

}  // namespace meridian::signing
