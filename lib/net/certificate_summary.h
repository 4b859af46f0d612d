#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/net/certificates.h"

namespace meridian {

// The data that is needed to choose among certificates.
struct CertificateSummary {
  // The names of the first certificate, in lower case: its DNS names, or its common name if it has no
  // alternative names.
  std::vector<std::string> names;
  ValidityPeriod validity;  // the time in which every certificate of the chain is valid
};

// Reads a PEM chain without decoding its keys, which is what makes OpenSSL's own reading slow. Other blocks
// of the text, such as a private key, are skipped. Verifies nothing. A pure function.
[[nodiscard]] Result<CertificateSummary> summarize_certificates(std::string_view pem);

}  // namespace meridian
