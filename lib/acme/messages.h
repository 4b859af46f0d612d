#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/net/acme_keys.h"
#include "lib/wire/json.h"

// The texts of ACME (RFC 8555), as pure functions. Times are milliseconds since the Unix epoch.
namespace meridian::acme {

// RFC 4648 section 5, without padding.
std::string to_base64url(std::string_view bytes);
// Accepts padding too, and the other alphabet.
std::optional<std::string> decode_base64url(std::string_view text);
// Whether the text can be the token of a challenge: base64url of 128 bits or more (RFC 8555 section 8.3).
bool is_challenge_token(std::string_view text);

// RFC 7638.
std::string jwk_thumbprint(const AccountKey& key);
// The body of a POST (RFC 8555 section 6.2). `account`: its url; empty: the request carries the public key.
std::string signed_request(const AccountKey& key, std::string_view account, std::string_view nonce,
                           std::string_view url, std::string_view payload);
// The value of "externalAccountBinding" (RFC 8555 section 7.3.4).
std::string account_binding(const AccountKey& key, std::string_view id, std::string_view secret,
                            std::string_view url);
// How RFC 9773 names the first certificate of a chain; "": it cannot be named.
std::string renewal_id(std::string_view chain);

// A member that is a string; "" otherwise.
std::string string_member(const wire::Json& object, std::string_view name);
// A problem document (RFC 8555 section 6.7) as one line, such as "rateLimited: too many certificates".
std::string problem_text(const wire::Json& problem);
// A foreign text as it may be stored and shown: printable ASCII, and not too long.
std::string sanitize_text(std::string_view text);

// RFC 3339.
std::optional<std::int64_t> parse_rfc3339_time(std::string_view text);
// The pause that a Retry-After asks for, a week at most; 0: none, or a malformed one.
std::int64_t parse_retry_after(std::string_view text, std::int64_t now_ms);

// When the authority would like a certificate to be renewed (RFC 9773 section 4.2).
struct RenewalWindow {
  std::int64_t start_ms = 0;
  std::int64_t end_ms = 0;
};
std::optional<RenewalWindow> parse_renewal_window(const wire::Json& renewal_info);

}  // namespace meridian::acme
