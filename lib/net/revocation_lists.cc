#include "lib/net/revocation_lists.h"

#include <openssl/err.h>

#include <map>

#include "lib/base/bounded_file.h"
#include "lib/net/x509.h"

namespace meridian {

std::optional<Validity> first_list_to_end(const std::string& file) {
  if (!check_pem_file_size(file)) return std::nullopt;
  std::map<unsigned long, Validity> by_issuer;
  const BioPtr bio(BIO_new_file(file.c_str(), "r"));
  while (X509_CRL* const list =
             bio == nullptr ? nullptr : PEM_read_bio_X509_CRL(bio.get(), nullptr, no_passphrase, nullptr)) {
    if (const ASN1_TIME* const next = X509_CRL_get0_nextUpdate(list)) {
      Validity& newest = by_issuer[X509_NAME_hash_ex(X509_CRL_get_issuer(list), nullptr, nullptr, nullptr)];
      if (ms_of(next) > newest.not_after_ms) {
        newest.not_before_ms = ms_of(X509_CRL_get0_lastUpdate(list));
        newest.not_after_ms = ms_of(next);
      }
    }
    X509_CRL_free(list);
  }
  ERR_clear_error();
  std::optional<Validity> first;
  for (const auto& [issuer, validity] : by_issuer) {
    if (!first || validity.not_after_ms < first->not_after_ms) first = validity;
  }
  return first;
}

}  // namespace meridian
