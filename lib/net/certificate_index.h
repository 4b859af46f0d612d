#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "lib/base/result.h"
#include "lib/net/server_certificate.h"

namespace meridian {

struct CertificateFiles {
  std::string certificate;
  std::string key;  // may be the same file
};

// The certificates in a folder, in the order of their names: NAME.pem or NAME.crt, with the key in NAME.key
// or else in the same file; and subfolders with fullchain.pem and privkey.pem (certbot), or with tls.crt and
// tls.key (Kubernetes). Names that begin with a dot are skipped.
[[nodiscard]] Result<std::vector<CertificateFiles>> certificates_in_folder(const std::string& folder);

// "*.example.test" for "www.example.test" (RFC 6125 section 6.4.3); "" for a name without a dot.
std::string wildcard_for(std::string_view host);

// The certificate files of one listener, by the hosts that they are for. Immutable; from any thread.
class CertificateIndex {
 public:
  using Certificates = std::vector<std::shared_ptr<ServerCertificate>>;

  // Reads the files, and decodes none. `previous`, which may be nullptr, hands on the certificates whose
  // files have not changed, and those whose files are broken now.
  CertificateIndex(const std::vector<CertificateFiles>& files, const CertificateIndex* previous);

  // In the order of the files, broken ones included.
  const Certificates& all() const { return all_; }
  // A sentence for each file that is broken now, and whose earlier certificate stays in use.
  const std::vector<std::string>& reload_warnings() const { return reload_warnings_; }
  // The certificates that name the host, then those with a wildcard for it.
  Certificates find(std::string_view host) const;

 private:
  std::shared_ptr<ServerCertificate> load_or_reuse(const CertificateFiles& files,
                                                   std::shared_ptr<ServerCertificate> before);

  Certificates all_;
  std::vector<std::string> reload_warnings_;
  std::unordered_map<std::string_view, Certificates> by_name_;  // the names are the certificates'
};

}  // namespace meridian
