#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/result.h"
#include "lib/signing/key_file.h"
#include "lib/wire/json.h"

// JSON Web Tokens (RFC 7519) with a signature (RFC 7515), as RFC 8725 advises to check them.
namespace meridian::signing {

enum class JwtError : std::uint8_t { kMalformed, kUnknownKey, kAlgorithm, kBadSignature };

struct VerifiedJwt {
  wire::Json claims;
  std::int64_t begins_s = 0;  // `nbf`
  std::int64_t expires_s = 0;
};

// Checks the signature, and that there is an `exp`. Each key has one algorithm, which the token must name;
// keys that a token brings along (`jwk`, `jku`, `x5c`) do not count.
[[nodiscard]] Expected<VerifiedJwt, JwtError> verify_jwt(std::string_view token, const Keys& keys);

// `name`: of a claim, or the names of claims within each other with dots between. nullptr: there is none.
const wire::Json* find_claim(const wire::Json& claims, std::string_view name);
// Whether the claim is this string, or an array that has it.
bool claim_contains(const wire::Json* claim, std::string_view value);
// `condition`: "name", or "name=pattern".
bool claims_satisfy(const wire::Json& claims, std::string_view condition);
// The claim as the value of a header: a string as it is, an array of strings with commas, anything else as
// JSON.
std::string claim_to_header_value(const wire::Json& claim);

}  // namespace meridian::signing
