#pragma once

#include <cstdint>
#include <string>

#include "control-plane/cluster/key_seal.h"
#include "control-plane/log/certificate_log.h"
#include "control-plane/log/membership.h"

namespace meridian::control {

// Uses the cluster key for the TLS of the fleet's clients: seals the keys of certificates and of the
// ACME account, and yields the secret of session tickets. Immutable.
class CertificateSecrets {
 public:
  // A secret that was stolen from an edge opens the tickets of one such period.
  static constexpr std::int64_t kTicketPeriodMs = 7LL * 86'400'000;

  explicit CertificateSecrets(const Aes256Gcm::Key& cluster_key);

  [[nodiscard]] Result<wire::ManagedCertificate> encrypt_keys(wire::ManagedCertificate record) const;
  [[nodiscard]] Result<wire::ManagedCertificate> decrypt_keys(wire::ManagedCertificate record) const;
  std::string encrypt_account_key(std::string_view key, std::string_view thumbprint) const;
  [[nodiscard]] Result<std::string> decrypt_account_key(const CertificateState& log) const;
  // The same on all nodes without an entry in the log, so that fleets without `acme` have one too. Differs
  // for each `members`, so that an edge which has left knows no secret that is still in use.
  std::string ticket_secret(std::int64_t now_ms, std::string_view members) const;
  // The digest of the edges that have joined, each with its join token: one that joins again is another.
  static std::string membership_digest(const Membership& members);

 private:
  const PrivateKeyCipher seal_;
  const Aes256Gcm::Key tickets_;
};

}  // namespace meridian::control
