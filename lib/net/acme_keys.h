#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "lib/base/result.h"

struct evp_pkey_st;

// The OpenSSL operations that ACME (lib/acme) needs. Keys and certificates are PEM text. Any thread.
namespace meridian::acme {

// The key of an account, on the curve P-256.
class AccountKey {
 public:
  [[nodiscard]] static Result<AccountKey> from_pem(std::string_view pem);
  // The coordinates of the public key, 32 bytes each.
  const std::string& x() const { return x_; }
  const std::string& y() const { return y_; }
  // ES256 (RFC 7518 section 3.4): R and S, 32 bytes each. Empty: the library has failed.
  std::string sign(std::string_view bytes) const;

 private:
  std::shared_ptr<evp_pkey_st> key_;
  std::string x_, y_;
};

// HS256 (RFC 7518 section 3.2), as its 32 bytes.
std::string sign_hs256(std::string_view secret, std::string_view bytes);

// A request (PKCS #10, in DER) for a certificate of one name.
[[nodiscard]] Result<std::string> make_host_csr(std::string_view key, const std::string& name);

// The self-signed certificate that answers TLS-ALPN-01 (RFC 8737 section 3).
[[nodiscard]] Result<std::string> make_challenge_certificate(std::string_view key, const std::string& host,
                                                             std::string_view key_authorization);

// Whether the first certificate of the chain is for this key.
bool certificate_matches_key(std::string_view chain, std::string_view key);

// The bytes by which RFC 9773 section 4.1 names the first certificate of a chain. Empty: it has none.
struct CertificateId {
  std::string authority_key;
  std::string serial;
};
CertificateId certificate_id_of(std::string_view chain);

}  // namespace meridian::acme
