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

// The facts that a signature, token or password has proved. Each request checks anew if they suffice.
struct VerifiedCredential {
  signing::AccessGrant grant = {};
  std::shared_ptr<const wire::Json> claims = {};
};

// Credentials that were verified, each under a name that holds all that the verification depended on, the
// version of the keys included. Names are compared whole. There are two generations: when the younger one has
// half of the memory, the older one is dropped with all entries that were not used since. One thread at a
// time.
class CredentialCache {
 public:
  // nullptr: not known. Valid until the next call.
  const VerifiedCredential* find(std::string_view name, std::uint64_t max_bytes);
  const VerifiedCredential& add(std::string_view name, VerifiedCredential verified, std::uint64_t max_bytes);
  // How often the memory has been full since the last call.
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
