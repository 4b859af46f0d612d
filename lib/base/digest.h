#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace meridian {

// Returns the SHA-256 (FIPS 180-4) digest as 64 lowercase hex digits.
std::string sha256_hex(std::string_view bytes);

// Returns the raw 32-byte SHA-256 digest.
std::string sha256(std::string_view bytes);

// Returns the raw 64-byte SHA-512 digest.
std::string sha512(std::string_view bytes);

// Returns the raw 20-byte SHA-1 digest. Insecure: use only where a protocol requires it.
std::string sha1(std::string_view bytes);

// Returns the raw 16-byte MD5 digest. Use only for legacy password files.
std::string md5(std::string_view bytes);

// Compares secrets in a time that depends only on their lengths.
bool equals_in_constant_time(std::string_view a, std::string_view b);

// Encodes as base64 (RFC 4648 section 4), with padding.
std::string to_base64(std::string_view bytes);
// Decodes base64. Returns nullopt unless the text is in the canonical form that to_base64() produces.
std::optional<std::string> from_base64(std::string_view text);

std::string to_hex(std::string_view bytes);
// Returns true if the text consists only of lowercase hex digits.
bool is_hex(std::string_view text);

}  // namespace meridian
