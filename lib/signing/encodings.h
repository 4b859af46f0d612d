#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

// Encodings of bytes and numbers in signatures and tokens. The decoders return nullopt for invalid input.
namespace meridian::signing {

// Decodes base64url (RFC 4648 section 5). Also accepts padding and the standard alphabet, which JOSE forbids
// but some issuers use.
std::optional<std::string> from_base64url(std::string_view text);

// Encodes CloudFront's base64 variant, which has "-", "_" and "~" in place of "+", "=" and "/".
std::string to_cloudfront_base64(std::string_view bytes);
std::optional<std::string> from_cloudfront_base64(std::string_view text);

std::optional<std::string> from_hex(std::string_view text);

// Parses a decimal Unix time in seconds.
std::optional<std::int64_t> parse_unix_seconds(std::string_view text);

}  // namespace meridian::signing
