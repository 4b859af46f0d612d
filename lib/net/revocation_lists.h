#pragma once

#include <optional>
#include <string>

#include "lib/net/certificates.h"

namespace meridian {

// Returns the validity period of the CRL that expires first, considering only each issuer's newest CRL in the
// file. Returns nullopt if no CRL has a nextUpdate time.
std::optional<ValidityPeriod> earliest_expiring_crl(const std::string& file);

}  // namespace meridian
