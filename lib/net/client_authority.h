#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "lib/base/result.h"

struct ssl_st;

namespace meridian {

// The authorities whose certificates the clients of a site show, with their revocation lists. Immutable; from
// any thread.
class ClientCaStore {
 public:
  // Both files are PEM; `crl_file` may be empty. Errors name the file.
  [[nodiscard]] static Result<std::shared_ptr<const ClientCaStore>> load(const std::string& ca_file,
                                                                         const std::string& crl_file);
  ClientCaStore();
  ~ClientCaStore();
  ClientCaStore(const ClientCaStore&) = delete;
  ClientCaStore& operator=(const ClientCaStore&) = delete;

  // SHA-256 of the authorities and lists: the same at every edge that has the same files.
  const std::string& digest() const { return digest_; }
  // Makes the handshake ask for a certificate, and verify it. False: out of memory.
  bool request_client_certificate(ssl_st* connection) const;

 private:
  friend class PresentedCertificate;
  struct Trust;
  const std::unique_ptr<Trust> trust_;
  std::string digest_;
};

// The answer of one connection's client to the request for a certificate. On the connection's loop.
class PresentedCertificate {
 public:
  enum class VerifyResult : std::uint8_t {
    kValid,
    kMissing,
    kInvalid,
    kRevoked,
    kNotAsked,  // the handshake was for other authorities, so a new one may end otherwise
  };

  // `connection` has finished the handshake in which `asked_by` asked, and outlives this object's use.
  PresentedCertificate(const ssl_st* connection, const ClientCaStore& handshake_cas);

  bool exists() const { return !der_base64_.empty(); }
  // Verifies again only for another authority than the last one.
  VerifyResult check_against(const ClientCaStore& authority, std::int64_t wall_ms) const;
  // The certificate's common name, and the DNS names, e-mail addresses and URIs among its alternative names.
  const std::vector<std::string>& names() const { return names_; }
  // As in RFC 4514, in printable ASCII.
  const std::string& subject() const { return subject_; }
  const std::string& der_base64() const { return der_base64_; }

 private:
  VerifyResult verify_chain_again(const ClientCaStore& authority) const;

  const ssl_st* const connection_;
  const std::string handshake_ca_digest_;
  VerifyResult handshake_result_ = VerifyResult::kMissing;
  mutable std::string other_digest_;
  mutable VerifyResult other_result_ = VerifyResult::kNotAsked;
  std::int64_t until_ms_ = 0;
  std::vector<std::string> names_;
  std::string subject_;
  std::string der_base64_;
};

}  // namespace meridian
