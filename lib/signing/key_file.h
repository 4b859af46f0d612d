#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/signing/key.h"

namespace meridian::signing {

// A key with its JSON Web SignatureKey metadata.
struct NamedKey {
  SignatureKey key;
  std::string id = {};         // the JWK key ID (`kid`); may be empty
  std::string algorithm = {};  // the JWK algorithm (`alg`); empty means the default for the key type
};
using Keys = std::vector<NamedKey>;

// Maximum number of keys in a key file. Bounds the cost of an invalid signature, which is tried against every
// key.
inline constexpr std::size_t kMaxKeys = 32;

// Parses a key file: either a JSON Web SignatureKey Set, or PEM blocks and hex-encoded secrets (one per line)
// with "#" comments. Errors include the line number. Fails if there is no key.
[[nodiscard]] Result<Keys> parse_key_file(std::string_view text);

// Parses a JSON Web SignatureKey Set (RFC 7517) published by an issuer, skipping secrets and keys that cannot
// verify signatures. Fails if no key remains.
[[nodiscard]] Result<Keys> parse_published_jwks(std::string_view text);

}  // namespace meridian::signing
