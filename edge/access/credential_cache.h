#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "lib/base/aead.h"
#include "lib/base/hash.h"
#include "lib/signing/grant.h"
#include "lib/wire/json.h"

namespace meridian::edge {

// The access grant and claims proven by a URL signature, token or password. Each request must still check
// them against its own access requirement.
struct VerifiedCredential {
  signing::AccessGrant grant = {};
  std::shared_ptr<const wire::Json> claims = {};
  std::shared_ptr<const wire::Json> signer_header = {};  // a token's header, if it has `signer`
};

// Cache of verified credentials. The key contains every input of the verification, including the key set
// version, and is compared in full. Eviction is generational: when the young generation reaches half the
// memory limit, the old generation is dropped; a hit moves an entry to the young generation. Not thread-safe.
class CredentialCache {
 public:
  // Returns the cached credential for the key `name`, or nullptr on a miss. The result is valid until the
  // next call.
  const VerifiedCredential* find(std::string_view name, std::uint64_t max_bytes);
  const VerifiedCredential& add(std::string_view name, VerifiedCredential verified, std::uint64_t max_bytes);
  // Returns how often the cache has dropped its older half of entries for lack of space since the last call.
  unsigned take_eviction_count() { return std::exchange(overflows_, 0); }

 private:
  struct Hash {
    using is_transparent = void;
    Hash() : seed(random_u64()) {}
    std::size_t operator()(std::string_view name) const { return hash_bytes(name, seed); }
    std::uint64_t seed;
  };
  using Generation = std::unordered_map<std::string, VerifiedCredential, Hash, std::equal_to<>>;

  Generation young_;
  Generation old_;
  std::uint64_t young_bytes_ = 0;
  unsigned overflows_ = 0;
};

}  // namespace meridian::edge
