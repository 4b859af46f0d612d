#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "lib/base/result.h"

struct evp_pkey_st;

namespace meridian::signing {

enum class DigestAlgorithm : std::uint8_t { kSha1, kSha256, kSha384, kSha512 };

// The parameters of a signature algorithm, apart from the key type.
struct SignatureScheme {
  DigestAlgorithm digest = DigestAlgorithm::kSha256;  // ignored for Ed25519
  bool is_pss = false;                                // RSA only: use PSS instead of PKCS #1 v1.5

  // EC only: the signature is R and S concatenated (RFC 7518 section 3.4) instead of DER.
  bool is_raw_ecdsa = false;
};

// A public key, a private key or a shared secret. Immutable, cheap to copy and thread-safe. Error messages
// never contain key material.
class SignatureKey {
 public:
  enum class Kind : std::uint8_t { kRsa, kEc, kEd25519, kSecret };
  static constexpr int kMinRsaBits = 2048;
  static constexpr std::size_t kMinSecretBytes = 16;

  // Parses one PEM block: a public key, a certificate, or an unencrypted private key.
  [[nodiscard]] static Result<SignatureKey> from_pem(std::string_view block);
  // from_rsa(), from_ec() and from_ed25519() build a public key from its raw bytes; numbers are big-endian.
  // `curve` is "P-256", "P-384" or "P-521".
  [[nodiscard]] static Result<SignatureKey> from_rsa(std::string_view modulus, std::string_view exponent);
  [[nodiscard]] static Result<SignatureKey> from_ec(const std::string& curve, std::string_view x,
                                                    std::string_view y);
  [[nodiscard]] static Result<SignatureKey> from_ed25519(std::string_view bytes);
  [[nodiscard]] static Result<SignatureKey> from_secret(std::string bytes);

  Kind kind() const { return kind_; }
  int key_size_bits() const { return bits_; }
  bool can_sign() const { return can_sign_; }

  // Returns true if `signature` is valid for `message`. A shared secret verifies an HMAC.
  bool verify_signature(const SignatureScheme& scheme, std::string_view message,
                        std::string_view signature) const;
  // Signs `message`. RSA uses PKCS #1 v1.5, EC signatures are DER-encoded, and a shared secret produces an
  // HMAC.
  [[nodiscard]] Result<std::string> sign(DigestAlgorithm digest, std::string_view message) const;

 private:
  // Takes ownership of `key`. Fails if it is nullptr or unsupported.
  [[nodiscard]] static Result<SignatureKey> from_owned_evp_pkey(evp_pkey_st* key, bool can_sign);

  Kind kind_ = Kind::kSecret;
  int bits_ = 0;
  bool can_sign_ = false;
  std::shared_ptr<evp_pkey_st> key_;
  std::string secret_;
};

}  // namespace meridian::signing
