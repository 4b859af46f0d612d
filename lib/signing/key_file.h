#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/signing/key.h"

namespace meridian::signing {

// A key with its JSON Web Key metadata.
struct NamedKey {
  SignatureKey key;
  std::string id = {};         // the JWK key ID (`kid`); may be empty
  std::string algorithm = {};  // the JWK algorithm (`alg`); empty allows every algorithm of the key's type

  // For a secret that was written in hex digits: the digits themselves as a secret. Most JWT libraries sign
  // with the text that they are given, and do not decode it.
  std::optional<SignatureKey> undecoded_secret = {};
};
using Keys = std::vector<NamedKey>;

inline constexpr std::size_t kMaxKeys = 1024;
// Maximum number of keys without an ID, and of keys that one token is tried against. Bounds the cost of an
// invalid signature.
inline constexpr std::size_t kMaxCandidateKeys = 128;

// Parses a key file: either a JSON Web Key Set, or PEM blocks and hex-encoded secrets (one per line)
// with "#" comments. Errors include the line number. Fails if there is no key.
[[nodiscard]] Result<Keys> parse_key_file(std::string_view text);

// Parses a JSON Web Key Set (RFC 7517) published by an issuer, skipping secrets and keys that cannot
// verify signatures. Fails if no key remains.
[[nodiscard]] Result<Keys> parse_published_jwks(std::string_view text);

// Parses one public key in PEM, which an issuer has published under the key ID `id`.
[[nodiscard]] Result<NamedKey> parse_published_pem(std::string_view text, std::string id);

// Returns the `jwks_uri` of an OpenID Connect discovery document, or of RFC 8414 metadata. Fails if the
// document describes another issuer.
[[nodiscard]] Result<std::string> parse_discovery_document(std::string_view text, std::string_view issuer);

}  // namespace meridian::signing
