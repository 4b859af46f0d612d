#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/edge_config.h"
#include "edge/sites/site_table.h"
#include "lib/base/result.h"
#include "lib/net/certificate_file_watcher.h"
#include "lib/net/sni_tls_context.h"
#include "lib/net/tls.h"

namespace meridian::edge {

// Returns the listener for other edges, or nullopt if there is none. It requires client certificates, from
// files or from the cluster CA.
std::optional<config::ListenConfig> peer_listener_config(const config::EdgeConfig& config,
                                                         bool has_credentials);

// Creates the TLS context of the listener for other edges from certificate files.
[[nodiscard]] Result<std::shared_ptr<TlsServerContext>> make_peer_listener_tls(
    const config::ListenConfig& listen, const std::string& client_ca_file);

SniTlsContext::Options sni_options(const config::ListenTlsConfig& tls);

// Builds the certificates and TLS settings that a client listener offers for these sites. `previous` may be
// nullptr. Fails if the default certificate is unusable; other broken files are tolerated.
[[nodiscard]] Result<std::shared_ptr<const SniSettings>> build_sni_config(
    const config::ListenTlsConfig& tls, std::shared_ptr<const SiteTable> sites, const SniSettings* previous);

// Returns the certificate files and folders of all client listeners.
CertificateFileWatcher::Paths listener_certificate_paths(const config::EdgeConfig& config);

// Reads the TLS session ticket secret. Returns "" if the configuration names no file.
[[nodiscard]] Result<std::string> read_ticket_secret(const config::EdgeConfig& config);

// Returns the usable certificate that expires first, or nullptr if there is none.
const ServerCertificate* earliest_expiring_certificate(const CertificateIndex& files);

// Returns a warning about a listener's certificate (see config::certificate_validity_warning()), or "" if
// there is no problem.
std::string certificate_warning(const SocketAddress& listener, const std::string& file,
                                const ValidityPeriod& validity, std::int64_t now_ms);

// Returns the warnings about all files of a listener, including broken ones. If there are very many, only the
// first are named.
std::vector<std::string> certificate_warnings(const SocketAddress& listener, const CertificateIndex& files,
                                              std::int64_t now_ms);

// Loads all certificates of all listeners, including those that are otherwise loaded lazily, and returns
// the warnings.
[[nodiscard]] Result<std::vector<std::string>> load_and_check_certificates(
    const std::shared_ptr<const SiteTable>& sites, std::int64_t now_ms);

}  // namespace meridian::edge
