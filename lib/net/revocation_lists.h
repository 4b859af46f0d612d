#pragma once

#include <optional>
#include <string>

#include "lib/net/certificates.h"

namespace meridian {

// From when and until when the revocation list that ends first is valid, among the newest ones of each issuer
// in a PEM file. Returns nullopt if the file has no list with an end.
std::optional<ValidityPeriod> earliest_expiring_crl(const std::string& file);

}  // namespace meridian
