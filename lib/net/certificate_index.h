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
  std::string key;  // path of the private key; may be the same file as `certificate`
};

// Lists the certificates in a directory, sorted by name: NAME.pem or NAME.crt, with the key in NAME.key or
// else in the same file; and subdirectories with fullchain.pem and privkey.pem (certbot), or tls.crt and
// tls.key (Kubernetes). Skips names that start with a dot.
[[nodiscard]] Result<std::vector<CertificateFiles>> list_certificate_files(const std::string& folder);

// Returns the wildcard that covers a host, such as "*.example.test" for "www.example.test" (RFC 6125 section
// 6.4.3), or "" if the name has no dot.
std::string wildcard_name_for_host(std::string_view host);

// A listener's certificate files, indexed by host name. Immutable and thread-safe.
class CertificateIndex {
 public:
  using Certificates = std::vector<std::shared_ptr<ServerCertificate>>;

  // Reads the certificate files, deferring their decoding. `previous` is the index before a reload, or
  // nullptr. Its certificate is reused if the files are unchanged. It also stays in use if the files have
  // become invalid, so that a bad update does not break TLS.
  CertificateIndex(const std::vector<CertificateFiles>& files, const CertificateIndex* previous);

  // Returns all certificates in file order, including invalid ones.
  const Certificates& all_certificates() const { return all_; }
  // Returns a warning for each file that is now invalid and whose previous certificate stays in use.
  const std::vector<std::string>& reload_warnings() const { return reload_warnings_; }
  // Returns the certificates that match the host exactly, followed by those that match by wildcard.
  Certificates find(std::string_view host) const;

 private:
  std::shared_ptr<ServerCertificate> load_or_reuse_certificate(const CertificateFiles& files,
                                                               std::shared_ptr<ServerCertificate> before);

  Certificates all_;
  std::vector<std::string> reload_warnings_;
  // Certificates by host name; the keys point into the certificates.
  std::unordered_map<std::string_view, Certificates> by_name_;
};

}  // namespace meridian
