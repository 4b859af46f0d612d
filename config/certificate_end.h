#pragma once

#include <cstdint>
#include <string>

#include "lib/net/certificates.h"

namespace meridian::config {

// A warning for operators about a certificate's validity period: it "expired on ...", "is not
// valid before ...", or "expires on ...", that is, within 14 days or a fifth of its life, whichever is
// shorter. Empty: no warning.
std::string certificate_validity_warning(const ValidityPeriod& validity, std::int64_t now_ms);

}  // namespace meridian::config
