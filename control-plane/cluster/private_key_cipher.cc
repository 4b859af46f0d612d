#include "control-plane/cluster/private_key_cipher.h"

#include <cstring>
#include <optional>

#include "lib/base/digest.h"

namespace meridian::control {

std::string PrivateKeyCipher::encrypt_key(std::string_view key, std::string_view owner) const {
  Aes256Gcm::Nonce nonce{};
  fill_random(nonce.data(), nonce.size());
  std::string sealed(nonce.size() + key.size() + Aes256Gcm::kTagBytes, '\0');
  std::memcpy(sealed.data(), nonce.data(), nonce.size());
  std::memcpy(sealed.data() + nonce.size(), key.data(), key.size());
  char* const body = sealed.data() + nonce.size();
  if (!cipher_.encrypt(nonce, owner, body, key.size(), body + key.size())) return {};
  return to_base64(sealed);
}

Result<std::string> PrivateKeyCipher::decrypt_key(std::string_view sealed, std::string_view owner,
                                                  const std::string& what) const {
  Aes256Gcm::Nonce nonce{};
  std::optional<std::string> bytes = from_base64(sealed);
  const std::size_t around = nonce.size() + Aes256Gcm::kTagBytes;
  if (!bytes || bytes->size() <= around)
    return fail(ErrorCode::kUnavailable, ErrorSource::kOperator, "cannot read " + what, true);
  std::memcpy(nonce.data(), bytes->data(), nonce.size());
  std::string key = bytes->substr(nonce.size(), bytes->size() - around);
  const char* const tag = bytes->data() + bytes->size() - Aes256Gcm::kTagBytes;
  if (cipher_.decrypt(nonce, owner, key.data(), key.size(), tag)) return key;
  return fail(
      ErrorCode::kUnavailable, ErrorSource::kOperator,
      what + " is encrypted with another cluster key than this node's; give all nodes the same cluster key",
      true);
}

}  // namespace meridian::control
