#pragma once

#include <ngtcp2/ngtcp2.h>
#include <openssl/evp.h>

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

// The keys and ciphers of QUIC packets (RFC 9001 section 5). ngtcp2 leaves all cryptography to its user.
namespace meridian::quic {

inline constexpr std::size_t kTagBytes = 16;
inline constexpr std::size_t kNonceBytes = 12;

struct CipherSuite {
  // Returns the TLS 1.3 suite with this ID, or nullptr if it is not supported.
  static const CipherSuite* find(std::uint16_t id);
  // Returns the suite of Initial and Retry packets.
  static const CipherSuite& initial();

  // Computes HKDF-Expand-Label (RFC 8446 section 7.1) without a context, for at most one block of the hash.
  std::string expand_label(std::string_view secret, std::string_view label, std::size_t bytes) const;
  std::size_t key_bytes() const { return static_cast<std::size_t>(EVP_CIPHER_get_key_length(aead)); }

  std::uint16_t id;
  const EVP_CIPHER* aead;
  const EVP_CIPHER* header_cipher;
  const EVP_MD* hash;
  // These are the limits of one key (RFC 9001 section 6.6).
  std::uint64_t max_sealed_packets;
  std::uint64_t max_forged_packets;
};

struct CipherDeleter {
  void operator()(EVP_CIPHER_CTX* cipher) const { EVP_CIPHER_CTX_free(cipher); }
};
using CipherPtr = std::unique_ptr<EVP_CIPHER_CTX, CipherDeleter>;
CipherPtr make_cipher(const EVP_CIPHER* cipher, std::string_view key);

// Writes the ciphertext and kTagBytes to `to`, which may be the plaintext's own place.
[[nodiscard]] bool seal(EVP_CIPHER_CTX* aead, const std::uint8_t* nonce, std::string_view header,
                        std::string_view plaintext, std::uint8_t* to);

enum class Direction : std::uint8_t { kReceive, kSend };

// Returns the server's secret for Initial packets. `client_id` is the destination ID of the first one.
std::string initial_secret(std::string_view client_id, Direction direction);

// The keys that one traffic secret yields.
struct PacketKeys {
  PacketKeys(const CipherSuite& suite, std::string_view secret);
  CipherPtr aead;
  CipherPtr header_cipher;
  std::string iv;
};

// Returns the suite in the form in which ngtcp2 passes it to the callbacks.
ngtcp2_crypto_ctx to_crypto_context(const CipherSuite& suite);
// Returns callbacks in which those for keys, ciphers and random bytes are set.
const ngtcp2_callbacks& crypto_callbacks();
// Gives ngtcp2 the keys of the handshake level or of the application level.
void install_keys(ngtcp2_conn* connection, const CipherSuite& suite, ngtcp2_encryption_level level,
                  Direction direction, std::string_view secret);

// Returns how many packets this thread has authenticated. ngtcp2 does not tell them from discarded ones.
std::uint64_t authenticated_packet_count();

}  // namespace meridian::quic
