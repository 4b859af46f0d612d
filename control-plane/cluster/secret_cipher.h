#pragma once

#include <string>
#include <string_view>

#include "control-plane/cluster/private_key_cipher.h"
#include "control-plane/log/secret_state.h"
#include "lib/wire/secret.h"

namespace meridian::control {

// Encrypts the values of the fleet's secrets for the log, each bound to its name. Immutable.
class SecretCipher {
 public:
  explicit SecretCipher(const Aes256Gcm::Key& cluster_key)
      : cipher_(cluster_key, "meridian: named secrets") {}

  [[nodiscard]] Result<SealedSecret> encrypt(const std::string& name, std::string_view value) const {
    SealedSecret secret{name, cipher_.encrypt_key(value, name), wire::secret_as_one_line(value).has_value()};
    if (!secret.sealed.empty()) return secret;
    return fail(ErrorCode::kUnavailable, ErrorSource::kEdge, "cannot encrypt the secret", true);
  }
  [[nodiscard]] Result<std::string> decrypt(const SealedSecret& secret) const {
    return cipher_.decrypt_key(secret.sealed, secret.name, "the secret " + secret.name);
  }

 private:
  const PrivateKeyCipher cipher_;
};

}  // namespace meridian::control
