#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cluster/private_key_cipher.h"
#include "control-plane/log/membership.h"
#include "lib/base/aead.h"
#include "lib/base/result.h"
#include "lib/net/x509/certificates.h"

namespace meridian::control {

// Gives a control node access to the cluster's internal CA. The log holds the CA's private key, encrypted
// with the cluster key. Only control nodes have the cluster key, in a local file. This class decrypts the
// private key for signing, caches it in memory and never exposes it. Not thread-safe.
class ClusterCa {
 public:
  explicit ClusterCa(const Aes256Gcm::Key& cluster_key);

  // kLifeMs is the lifetime of a CA certificate. kBackdateMs is how far certificates are backdated to
  // tolerate clock skew.
  static constexpr std::int64_t kLifeMs = 10LL * 365 * 86'400'000;
  static constexpr std::int64_t kBackdateMs = 3'600'000;

  // Creates the next CA, with its private key encrypted. Its certificate is self-signed and also cross-signed
  // by the current CA.
  [[nodiscard]] Result<CaRecord> create_next_ca(const Membership& members, std::int64_t now_ms);

  // Returns false if the CA was encrypted with another cluster key.
  bool can_sign(const Membership& members) { return load_signing_ca(members).has_value(); }

  struct IssuedCertificate {
    std::string chain;  // the leaf certificate, followed by the CA certificates to send with it
    std::string serial;
    std::string key;  // digest of the public key
    std::int64_t until_ms = 0;
  };
  // Issues an edge certificate for both server and client authentication. The common name is the edge's name;
  // peers verify it against wire::edge_certificate_name() or wire::kAnyEdge.
  [[nodiscard]] Result<IssuedCertificate> issue_edge_certificate(const Membership& members,
                                                                 const std::string& edge,
                                                                 std::string_view request,
                                                                 std::int64_t now_ms, std::int64_t life_ms);
  // Issues a certificate for a control node's listener. The chain includes every trusted CA, so that a client
  // that pins any of them by fingerprint finds it there.
  [[nodiscard]] Result<IssuedCertificate> issue_node_certificate(const Membership& members,
                                                                 const std::string& node,
                                                                 const std::vector<std::string>& names,
                                                                 std::string_view request,
                                                                 std::int64_t now_ms, std::int64_t life_ms);

 private:
  [[nodiscard]] Result<SigningCa> load_signing_ca(const Membership& members);
  [[nodiscard]] Result<IssuedCertificate> issue_certificate(const Membership& members,
                                                            const CertificateProfile& purpose,
                                                            std::string_view request);

  const PrivateKeyCipher key_cipher_;
  std::optional<SigningCa> cached_ca_;  // cached decrypted key and certificate of the most recently used CA
};

// Returns the SHA-256 fingerprint of a CA certificate for display, as "sha256:<hex>".
std::string format_ca_fingerprint(const CaRecord& ca);

}  // namespace meridian::control
