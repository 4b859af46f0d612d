#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "control-plane/cluster/key_seal.h"
#include "control-plane/log/membership.h"
#include "lib/base/aead.h"
#include "lib/base/result.h"
#include "lib/net/certificates.h"

namespace meridian::control {

// The cluster's own certificate authority, as one node can use it. The log holds the authority's key,
// encrypted with the cluster key, which only the nodes have, each in a file. This class decrypts the key to
// sign, keeps it in memory for the next time, and never shows it. On one thread.
class ClusterCa {
 public:
  explicit ClusterCa(const Aes256Gcm::Key& cluster_key);

  // How long an authority lives; and how far in the past its certificates begin, as clocks differ.
  static constexpr std::int64_t kLifeMs = 10LL * 365 * 86'400'000;
  static constexpr std::int64_t kBackdateMs = 3'600'000;

  // Makes the next authority, with its key encrypted. The new and the current authority both sign it.
  [[nodiscard]] Result<CaRecord> create_next_ca(const Membership& members, std::int64_t now_ms);

  struct IssuedCertificate {
    std::string chain;  // the certificate, followed by those to send with it
    std::string serial;
    std::string key;  // digest of the public key
    std::int64_t until_ms = 0;
  };
  // Signs a certificate for an edge, for use as a server and as a client. The common name is the edge's name;
  // other programs check it for wire::certificate_name(), or for wire::kAnyEdge.
  [[nodiscard]] Result<IssuedCertificate> issue_for_edge(const Membership& members, const std::string& edge,
                                                         std::string_view request, std::int64_t now_ms,
                                                         std::int64_t life_ms);
  // Signs a certificate for a node's own listener. Every trusted authority follows in the chain, so that a
  // client that knows one of them by its fingerprint finds it there.
  [[nodiscard]] Result<IssuedCertificate> issue_for_node(const Membership& members, const std::string& node,
                                                         const std::vector<std::string>& names,
                                                         std::string_view request, std::int64_t now_ms,
                                                         std::int64_t life_ms);

 private:
  [[nodiscard]] Result<SigningCa> load_signing_ca(const Membership& members);
  [[nodiscard]] Result<IssuedCertificate> issue(const Membership& members, const CertificateProfile& purpose,
                                                std::string_view request);

  const PrivateKeyCipher seal_;
  std::optional<SigningCa> cached_ca_;  // the one that was used last
};

// The fingerprint of an authority for people: SHA-256 of its certificate, as "sha256:..." in hex.
std::string fingerprint_text(const CaRecord& authority);

}  // namespace meridian::control
