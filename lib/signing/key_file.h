#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/signing/key.h"

namespace meridian::signing {

// A key with what a JSON Web Key says of it.
struct NamedKey {
  Key key;
  std::string id = {};         // `kid`; may be empty
  std::string algorithm = {};  // `alg`; empty: the usual one of such a key
};
using Keys = std::vector<NamedKey>;

// A wrong signature is tried with each key, so their number bounds its cost.
inline constexpr std::size_t kMaxKeys = 32;

// A file of keys: a JSON Web Key Set, or blocks of PEM and secrets as lines of hex digits, with comments
// behind
// "#". An error names the line. There is at least one key.
[[nodiscard]] Result<Keys> read_keys(std::string_view text);

// A JSON Web Key Set (RFC 7517) as an issuer publishes it. Secrets, and keys that are of no use for
// signatures, are skipped. There is at least one key.
[[nodiscard]] Result<Keys> read_published_keys(std::string_view text);

}  // namespace meridian::signing
