#pragma once

#include <cstdint>
#include <string>

#include "control-plane/cluster/private_key_cipher.h"
#include "control-plane/log/certificate_state.h"
#include "control-plane/log/membership.h"

namespace meridian::control {

// Protects the secrets of client-facing TLS with the cluster key: encrypts the private keys of certificates
// and of the ACME account, and derives the session ticket secret. Immutable.
class CertificateSecrets {
 public:
  // Rotation period of the session ticket secret. A secret stolen from an edge decrypts only one period's
  // tickets.
  static constexpr std::int64_t kTicketPeriodMs = 7LL * 86'400'000;

  explicit CertificateSecrets(const Aes256Gcm::Key& cluster_key);

  [[nodiscard]] Result<wire::ManagedCertificate> encrypt_private_keys(wire::ManagedCertificate record) const;
  [[nodiscard]] Result<wire::ManagedCertificate> decrypt_private_keys(wire::ManagedCertificate record) const;
  std::string encrypt_account_key(std::string_view key, std::string_view thumbprint) const;
  [[nodiscard]] Result<std::string> decrypt_account_key(const CertificateState& log) const;
  // Derives the TLS session ticket secret for the current period. `members` is the membership_digest(), so
  // the secret changes when an edge is removed.
  //
  // Every control node computes the same value locally. Nothing is stored in the log, so tickets also work in
  // a fleet without an `acme` section.
  std::string derive_session_ticket_secret(std::int64_t now_ms, std::string_view members) const;
  // Returns a digest of the names and join tokens of all joined edges. The digest changes when an edge joins,
  // is removed, or rejoins with a new token.
  static std::string membership_digest(const Membership& members);

 private:
  const PrivateKeyCipher key_cipher_;
  const Aes256Gcm::Key tickets_;
};

}  // namespace meridian::control
