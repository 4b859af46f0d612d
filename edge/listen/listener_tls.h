#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/edge_config.h"
#include "edge/sites/site_table.h"
#include "lib/base/result.h"
#include "lib/net/sni_context.h"
#include "lib/net/tls.h"

namespace meridian::edge {

// The listener for other edges, which show certificates there: those of files, or those of the cluster.
std::optional<config::ListenConfig> edge_listener(const config::EdgeConfig& config, bool has_credentials);

// The TLS of that listener, if it has files.
[[nodiscard]] Result<std::shared_ptr<TlsServerContext>> edge_listener_tls(const config::ListenConfig& listen,
                                                                          const std::string& client_ca_file);

SniContext::Options sni_options(const config::ListenTlsConfig& tls);

// The TLS settings that a listener for clients offers for these sites. `previous` may be nullptr. Fails for a
// default certificate that cannot be used; other files may be broken.
[[nodiscard]] Result<std::shared_ptr<const SniOffer>> sni_offer(const config::ListenTlsConfig& tls,
                                                                std::shared_ptr<const SiteTable> sites,
                                                                const SniOffer* previous);

// "": the configuration names no file.
[[nodiscard]] Result<std::string> read_ticket_secret(const config::EdgeConfig& config);

// The certificate that ends first, of those that are not broken; nullptr: there is none.
const ServerCertificate* first_to_end(const CertificateIndex& files);

// A warning for operators about a listener's certificate (config::trouble_of()). Empty: no warning.
std::string certificate_warning(const SocketAddress& listener, const std::string& file,
                                const Validity& validity, std::int64_t now_ms);

// The same for all files of a listener, and for those that are broken. If there are very many, only the first
// are named.
std::vector<std::string> certificate_warnings(const SocketAddress& listener, const CertificateIndex& files,
                                              std::int64_t now_ms);

// Opens all certificates of all listeners, also those that a start leaves for their first use, and returns
// the warnings.
[[nodiscard]] Result<std::vector<std::string>> check_certificates(
    const std::shared_ptr<const SiteTable>& sites, std::int64_t now_ms);

}  // namespace meridian::edge
