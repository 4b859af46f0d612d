#include "control-plane/cluster/certificate_secrets.h"

#include <utility>

#include "lib/base/digest.h"

namespace meridian::control {

CertificateSecrets::CertificateSecrets(const Aes256Gcm::Key& cluster_key)
    : key_cipher_(cluster_key, "meridian: keys of managed certificates"),
      tickets_(derive_key(cluster_key, "meridian: secrets of session tickets")) {}

Result<wire::ManagedCertificate> CertificateSecrets::encrypt_private_keys(
    wire::ManagedCertificate record) const {
  for (std::string* const key : {&record.key, &record.order.key}) {
    if (key->empty()) continue;
    *key = key_cipher_.encrypt_key(*key, record.name);
    if (key->empty())
      return fail(ErrorCode::kUnavailable, ErrorSource::kEdge, "cannot encrypt the key", true);
  }
  return record;
}

Result<wire::ManagedCertificate> CertificateSecrets::decrypt_private_keys(
    wire::ManagedCertificate record) const {
  for (std::string* const key : {&record.key, &record.order.key}) {
    if (key->empty()) continue;
    Result<std::string> open = key_cipher_.decrypt_key(*key, record.name, "the key of " + record.name);
    if (!open) return Failure(open.error());
    *key = *std::move(open);
  }
  return record;
}

std::string CertificateSecrets::encrypt_account_key(std::string_view key, std::string_view thumbprint) const {
  return key_cipher_.encrypt_key(key, thumbprint);
}

Result<std::string> CertificateSecrets::decrypt_account_key(const CertificateState& log) const {
  return key_cipher_.decrypt_key(log.account_key(), log.account_key_thumbprint(),
                                 "the key of the ACME account");
}

std::string CertificateSecrets::membership_digest(const Membership& members) {
  std::string list;
  for (const auto& [name, edge] : members.edges()) {
    if (edge.has_joined()) list.append(name).append(" ").append(edge.token ? edge.token->digest : "") += '\n';
  }
  return to_hex(sha256(list));
}

std::string CertificateSecrets::derive_session_ticket_secret(std::int64_t now_ms,
                                                             std::string_view members) const {
  const Aes256Gcm::Key secret =
      derive_key(tickets_, std::to_string(now_ms / kTicketPeriodMs).append(" ").append(members));
  return to_hex({reinterpret_cast<const char*>(secret.data()), secret.size()});
}

}  // namespace meridian::control
