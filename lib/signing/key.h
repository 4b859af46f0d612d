#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "lib/base/result.h"

struct evp_pkey_st;

namespace meridian::signing {

enum class DigestAlgorithm : std::uint8_t { kSha1, kSha256, kSha384, kSha512 };

// How a signature is made, beyond the kind of its key.
struct SignatureScheme {
  DigestAlgorithm digest = DigestAlgorithm::kSha256;  // Ed25519 has its own
  bool is_pss = false;                                // RSA: PSS in place of PKCS #1 v1.5
  bool is_raw = false;  // EC: the two numbers side by side (RFC 7518 section 3.4) in place of DER
};

// A public key, a private key or a shared secret. Immutable and cheap to copy; any thread. Errors never show
// a part of the key.
class Key {
 public:
  enum class Kind : std::uint8_t { kRsa, kEc, kEd25519, kSecret };
  static constexpr int kMinRsaBits = 2048;
  static constexpr std::size_t kMinSecretBytes = 16;

  // One block: a public key, a certificate, or a private key without a password.
  [[nodiscard]] static Result<Key> from_pem(std::string_view block);
  // Numbers are big-endian. `curve`: "P-256", "P-384" or "P-521".
  [[nodiscard]] static Result<Key> from_rsa(std::string_view modulus, std::string_view exponent);
  [[nodiscard]] static Result<Key> from_ec(const std::string& curve, std::string_view x, std::string_view y);
  [[nodiscard]] static Result<Key> from_ed25519(std::string_view bytes);
  [[nodiscard]] static Result<Key> from_secret(std::string bytes);

  Kind kind() const { return kind_; }
  int bits() const { return bits_; }
  bool can_sign() const { return can_sign_; }

  // A secret makes an HMAC.
  bool verifies(const SignatureScheme& scheme, std::string_view message, std::string_view signature) const;
  // With PKCS #1 v1.5, or in DER.
  [[nodiscard]] Result<std::string> sign(DigestAlgorithm digest, std::string_view message) const;

 private:
  // Takes the key, which may be nullptr.
  [[nodiscard]] static Result<Key> adopt(evp_pkey_st* key, bool can_sign);

  Kind kind_ = Kind::kSecret;
  int bits_ = 0;
  bool can_sign_ = false;
  std::shared_ptr<evp_pkey_st> key_;
  std::string secret_;
};

}  // namespace meridian::signing
