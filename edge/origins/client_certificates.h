#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "edge/sites/site_table.h"
#include "lib/net/certificates.h"

namespace meridian::edge {

// The certificates that the edge shows origins (`upstream.tls.certificate`), as they are in use, by file.
std::map<std::string, Validity> client_certificates(const SiteTable& sites);

// A warning for operators about such a certificate (config::trouble_of()). Empty: no warning.
std::string certificate_warning(const std::string& file, const Validity& validity, std::int64_t now_ms);
// The warnings about all such certificates.
std::vector<std::string> client_certificate_warnings(const SiteTable& sites, std::int64_t now_ms);

}  // namespace meridian::edge
