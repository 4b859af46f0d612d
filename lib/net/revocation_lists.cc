#include "lib/net/revocation_lists.h"

#include <openssl/err.h>

#include <map>

#include "lib/base/bounded_file.h"
#include "lib/net/x509.h"

namespace meridian {

std::optional<ValidityPeriod> earliest_expiring_crl(const std::string& file) {
  if (!check_pem_file_size(file)) return std::nullopt;
  std::map<unsigned long, ValidityPeriod> by_issuer;
  const BioPtr bio(BIO_new_file(file.c_str(), "r"));
  while (X509_CRL* const list =
             bio == nullptr ? nullptr
                            : PEM_read_bio_X509_CRL(bio.get(), nullptr, reject_passphrase_prompt, nullptr)) {
    if (const ASN1_TIME* const next = X509_CRL_get0_nextUpdate(list)) {
      ValidityPeriod& newest =
          by_issuer[X509_NAME_hash_ex(X509_CRL_get_issuer(list), nullptr, nullptr, nullptr)];
      if (asn1_time_to_unix_ms(next) > newest.not_after_ms) {
        newest.not_before_ms = asn1_time_to_unix_ms(X509_CRL_get0_lastUpdate(list));
        newest.not_after_ms = asn1_time_to_unix_ms(next);
      }
    }
    X509_CRL_free(list);
  }
  ERR_clear_error();
  std::optional<ValidityPeriod> first;
  for (const auto& [issuer, validity] : by_issuer) {
    if (!first || validity.not_after_ms < first->not_after_ms) first = validity;
  }
  return first;
}

}  // namespace meridian
