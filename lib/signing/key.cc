#include "lib/signing/key.h"

#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <array>
#include <utility>

#include "lib/base/digest.h"

namespace meridian::signing {
namespace {

template <auto kFree>
struct Freeing {
  void operator()(auto* object) const { kFree(object); }
};
template <class Object, auto kFree>
using Owned = std::unique_ptr<Object, Freeing<kFree>>;
using Number = Owned<BIGNUM, BN_free>;
using Parameters = Owned<OSSL_PARAM_BLD, OSSL_PARAM_BLD_free>;
using DigestContext = Owned<EVP_MD_CTX, EVP_MD_CTX_free>;

const unsigned char* as_unsigned_bytes(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

Number to_bignum(std::string_view bytes) {
  return Number(BN_bin2bn(as_unsigned_bytes(bytes), static_cast<int>(bytes.size()), nullptr));
}

const EVP_MD* digest_method(DigestAlgorithm digest) {
  const std::array methods = {EVP_sha1(), EVP_sha256(), EVP_sha384(), EVP_sha512()};
  return methods[static_cast<std::size_t>(digest)];
}

// Returns an invalid-key error. Also clears OpenSSL's error queue, so that TLS code on this thread does not
// see stale errors.
Failure bad_key(std::string why) {
  ERR_clear_error();
  return fail(ErrorCode::kInvalid, ErrorSource::kOperator, std::move(why));
}

EVP_PKEY* build_public_key(const char* type, const Parameters& builder) {
  const Owned<OSSL_PARAM, OSSL_PARAM_free> parameters(OSSL_PARAM_BLD_to_param(builder.get()));
  const Owned<EVP_PKEY_CTX, EVP_PKEY_CTX_free> context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr));
  EVP_PKEY* key = nullptr;
  if (parameters && context && EVP_PKEY_fromdata_init(context.get()) == 1)
    EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, parameters.get());
  return key;
}

// Converts a raw ECDSA signature to DER. Returns "" if its length does not match the key size.
std::string raw_signature_to_der(std::string_view raw, int bits) {
  const auto half = static_cast<std::size_t>(bits + 7) / 8;
  const Owned<ECDSA_SIG, ECDSA_SIG_free> pair(ECDSA_SIG_new());
  if (raw.size() != 2 * half || !pair) return {};
  Number r = to_bignum(raw.substr(0, half));
  Number s = to_bignum(raw.substr(half));
  if (!r || !s || ECDSA_SIG_set0(pair.get(), r.release(), s.release()) != 1) return {};
  const int size = i2d_ECDSA_SIG(pair.get(), nullptr);
  if (size <= 0) return {};
  std::string der(static_cast<std::size_t>(size), '\0');
  auto* to = reinterpret_cast<unsigned char*>(der.data());
  i2d_ECDSA_SIG(pair.get(), &to);
  return der;
}

int no_password(char*, int, int, void*) { return -1; }

}  // namespace

Result<SignatureKey> SignatureKey::from_owned_evp_pkey(EVP_PKEY* key, bool can_sign) {
  if (key == nullptr) return bad_key("the key is malformed, or has a password");
  SignatureKey made;
  made.key_.reset(key, EVP_PKEY_free);
  made.bits_ = EVP_PKEY_get_bits(key);
  made.can_sign_ = can_sign;
  switch (EVP_PKEY_get_base_id(key)) {
    case EVP_PKEY_RSA:
      if (made.bits_ < kMinRsaBits) return bad_key("an RSA key needs at least 2048 bits");
      made.kind_ = Kind::kRsa;
      break;
    case EVP_PKEY_EC:
      if (made.bits_ != 256 && made.bits_ != 384 && made.bits_ != 521)
        return bad_key("an EC key needs the curve P-256, P-384 or P-521");
      made.kind_ = Kind::kEc;
      break;
    case EVP_PKEY_ED25519:
      made.kind_ = Kind::kEd25519;
      break;
    default:
      return bad_key("the key's type must be RSA, EC or Ed25519");
  }
  ERR_clear_error();
  return made;
}

Result<SignatureKey> SignatureKey::from_pem(std::string_view block) {
  const std::string_view first_line = block.substr(0, block.find('\n'));
  const Owned<BIO, BIO_free> input(BIO_new_mem_buf(block.data(), static_cast<int>(block.size())));
  if (!input) return from_owned_evp_pkey(nullptr, false);
  if (first_line.find("PRIVATE KEY") != std::string_view::npos)
    return from_owned_evp_pkey(PEM_read_bio_PrivateKey(input.get(), nullptr, no_password, nullptr), true);
  if (first_line.find("CERTIFICATE") == std::string_view::npos)
    return from_owned_evp_pkey(PEM_read_bio_PUBKEY(input.get(), nullptr, no_password, nullptr), false);
  const Owned<X509, X509_free> certificate(PEM_read_bio_X509(input.get(), nullptr, no_password, nullptr));
  return from_owned_evp_pkey(certificate ? X509_get_pubkey(certificate.get()) : nullptr, false);
}

Result<SignatureKey> SignatureKey::from_rsa(std::string_view modulus, std::string_view exponent) {
  const Parameters parameters(OSSL_PARAM_BLD_new());
  const Number n = to_bignum(modulus);
  const Number e = to_bignum(exponent);
  // Reject the exponent 1, with which every message would be its own signature.
  const bool is_built = parameters && n && e && BN_is_odd(e.get()) == 1 && BN_is_one(e.get()) == 0 &&
                        OSSL_PARAM_BLD_push_BN(parameters.get(), OSSL_PKEY_PARAM_RSA_N, n.get()) == 1 &&
                        OSSL_PARAM_BLD_push_BN(parameters.get(), OSSL_PKEY_PARAM_RSA_E, e.get()) == 1;
  return from_owned_evp_pkey(is_built ? build_public_key("RSA", parameters) : nullptr, false);
}

Result<SignatureKey> SignatureKey::from_ec(const std::string& curve, std::string_view x, std::string_view y) {
  const Parameters parameters(OSSL_PARAM_BLD_new());
  const std::string point = std::string("\x04").append(x).append(y);
  const bool is_built =
      parameters && (curve == "P-256" || curve == "P-384" || curve == "P-521") &&
      OSSL_PARAM_BLD_push_utf8_string(parameters.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve.c_str(), 0) == 1 &&
      OSSL_PARAM_BLD_push_octet_string(parameters.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(),
                                       point.size()) == 1;
  return from_owned_evp_pkey(is_built ? build_public_key("EC", parameters) : nullptr, false);
}

Result<SignatureKey> SignatureKey::from_ed25519(std::string_view bytes) {
  return from_owned_evp_pkey(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, nullptr, as_unsigned_bytes(bytes), bytes.size()), false);
}

Result<SignatureKey> SignatureKey::from_secret(std::string bytes) {
  if (bytes.size() < kMinSecretBytes) return bad_key("a secret needs at least 16 bytes (32 hex digits)");
  SignatureKey made;
  made.can_sign_ = true;
  made.secret_ = std::move(bytes);
  return made;
}

bool SignatureKey::verify_signature(const SignatureScheme& scheme, std::string_view message,
                                    std::string_view signature) const {
  if (kind_ == Kind::kSecret) {
    const Result<std::string> own = sign(scheme.digest, message);
    return own && equals_in_constant_time(*own, signature);
  }
  std::string der;
  if (kind_ == Kind::kEc && scheme.is_raw_ecdsa) {
    der = raw_signature_to_der(signature, bits_);
    signature = der;
  }
  const DigestContext context(EVP_MD_CTX_new());
  const EVP_MD* const method = kind_ == Kind::kEd25519 ? nullptr : digest_method(scheme.digest);
  EVP_PKEY_CTX* settings = nullptr;
  bool holds = context && !signature.empty() &&
               EVP_DigestVerifyInit(context.get(), &settings, method, nullptr, key_.get()) == 1;
  if (holds && scheme.is_pss) {
    holds = EVP_PKEY_CTX_set_rsa_padding(settings, RSA_PKCS1_PSS_PADDING) > 0 &&
            EVP_PKEY_CTX_set_rsa_pss_saltlen(settings, RSA_PSS_SALTLEN_DIGEST) > 0;
  }
  holds = holds && EVP_DigestVerify(context.get(), as_unsigned_bytes(signature), signature.size(),
                                    as_unsigned_bytes(message), message.size()) == 1;
  ERR_clear_error();
  return holds;
}

Result<std::string> SignatureKey::sign(DigestAlgorithm digest, std::string_view message) const {
  std::size_t size = key_ ? static_cast<std::size_t>(EVP_PKEY_get_size(key_.get())) : EVP_MAX_MD_SIZE;
  std::string signature(size, '\0');
  auto* const to = reinterpret_cast<unsigned char*>(signature.data());
  bool is_made = false;
  if (kind_ == Kind::kSecret) {
    unsigned length = 0;
    is_made = HMAC(digest_method(digest), secret_.data(), static_cast<int>(secret_.size()),
                   as_unsigned_bytes(message), message.size(), to, &length) != nullptr;
    size = length;
  } else {
    const DigestContext context(EVP_MD_CTX_new());
    is_made = can_sign_ && context &&
              EVP_DigestSignInit(context.get(), nullptr, digest_method(digest), nullptr, key_.get()) == 1 &&
              EVP_DigestSign(context.get(), to, &size, as_unsigned_bytes(message), message.size()) == 1;
  }
  if (!is_made) return bad_key("the key cannot sign; use a private RSA or EC key, or a secret");
  signature.resize(size);
  return signature;
}

}  // namespace meridian::signing
