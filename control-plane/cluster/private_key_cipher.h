#pragma once

#include <string>
#include <string_view>

#include "lib/base/aead.h"
#include "lib/base/result.h"

namespace meridian::control {

// Encrypts private keys for storage in the log, with an AES-GCM key derived from the cluster key and a
// purpose string. Immutable.
class PrivateKeyCipher {
 public:
  PrivateKeyCipher(const Aes256Gcm::Key& cluster_key, std::string_view purpose)
      : cipher_(derive_key(cluster_key, purpose)) {}

  // Encrypts `key` and returns base64 of a random nonce, the ciphertext and the tag. `owner` is authenticated
  // as associated data, so ciphertexts cannot be swapped. Returns an empty string if the crypto library
  // fails.
  std::string encrypt_key(std::string_view key, std::string_view owner) const;
  // Decrypts a key encrypted by encrypt_key(). `what` describes the key in error messages.
  [[nodiscard]] Result<std::string> decrypt_key(std::string_view sealed, std::string_view owner,
                                                const std::string& what) const;

 private:
  const Aes256Gcm cipher_;
};

}  // namespace meridian::control
