#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace meridian {

// Encrypts and authenticates bytes in place: AES-256-GCM (NIST SP 800-38D). One nonce must never be used
// twice under one key. Immutable: any number of threads may use it.
class Aes256Gcm {
 public:
  static constexpr std::size_t kTagBytes = 16;
  using Key = std::array<unsigned char, 32>;
  using Nonce = std::array<unsigned char, 12>;

  explicit Aes256Gcm(const Key& key) : key_(key) {}
  // Encrypts `bytes` and writes kTagBytes to `tag`. `aad` is additional authenticated data (AAD). Returns
  // false if the crypto library fails.
  [[nodiscard]] bool encrypt(const Nonce& nonce, std::string_view aad, char* bytes, std::size_t size,
                             char* tag) const;
  // Decrypts `bytes`. Returns false if the key, nonce, ciphertext, tag or `aad` differ from those of
  // encrypt(); `bytes` are then undefined.
  [[nodiscard]] bool decrypt(const Nonce& nonce, std::string_view aad, char* bytes, std::size_t size,
                             const char* tag) const;

 private:
  Key key_;
};

// Derives an independent key for each context (HMAC-SHA-256). One derived key reveals nothing about another.
Aes256Gcm::Key derive_key(const Aes256Gcm::Key& master, std::string_view context);

// Fills the buffer with cryptographically secure random bytes.
void fill_random(void* to, std::size_t size);
std::uint64_t random_u64();
// Returns `bytes` secure random bytes, hex-encoded.
std::string random_hex(std::size_t bytes);

}  // namespace meridian
