#pragma once

#include <string>
#include <string_view>

#include "lib/base/aead.h"
#include "lib/base/result.h"

namespace meridian::control {

// Encrypts private keys for the log, with a key that follows from the cluster key and the purpose. Immutable.
class PrivateKeyCipher {
 public:
  PrivateKeyCipher(const Aes256Gcm::Key& cluster_key, std::string_view purpose)
      : cipher_(derive_key(cluster_key, purpose)) {}

  // In base64: a random nonce, the encrypted key and its tag. Bound to `owner`, so that no key can be put in
  // another's place. Empty: the crypto library has failed.
  std::string encrypt_key(std::string_view key, std::string_view owner) const;
  // `what` names the key in errors, such as "the authority's key".
  [[nodiscard]] Result<std::string> decrypt_key(std::string_view sealed, std::string_view owner,
                                                const std::string& what) const;

 private:
  const Aes256Gcm cipher_;
};

}  // namespace meridian::control
