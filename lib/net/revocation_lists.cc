#include "lib/net/revocation_lists.h"

#include <openssl/err.h>

#include <map>

#include "lib/net/x509.h"

namespace meridian {

std::optional<ValidityPeriod> earliest_expiring_crl(const std::string& file) {
  const Result<std::vector<CrlPtr>> lists = load_crl_file(file);
  if (!lists) return std::nullopt;
  std::map<unsigned long, ValidityPeriod> by_issuer;
  for (const CrlPtr& each : *lists) {
    const X509_CRL* const list = each.get();
    if (const ASN1_TIME* const next = X509_CRL_get0_nextUpdate(list)) {
      ValidityPeriod& newest =
          by_issuer[X509_NAME_hash_ex(X509_CRL_get_issuer(list), nullptr, nullptr, nullptr)];
      if (asn1_time_to_unix_ms(next) > newest.not_after_ms) {
        newest.not_before_ms = asn1_time_to_unix_ms(X509_CRL_get0_lastUpdate(list));
        newest.not_after_ms = asn1_time_to_unix_ms(next);
      }
    }
  }
  ERR_clear_error();
  std::optional<ValidityPeriod> first;
  for (const auto& [issuer, validity] : by_issuer) {
    if (!first || validity.not_after_ms < first->not_after_ms) first = validity;
  }
  return first;
}

}  // namespace meridian
