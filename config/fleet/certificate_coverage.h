#pragma once

#include <string>
#include <vector>

#include "config/fleet/secret_references.h"

namespace meridian::config {

// Returns the sites' hosts that the secrets among the fleet's `certificates` cover with the values of
// `before`, but not with those of `after`. Returns none if ACME can replace the certificate.
std::vector<std::string> find_hosts_that_lose_certificate(const FleetConfig& fleet,
                                                          const SecretLookup& before,
                                                          const SecretLookup& after);

}  // namespace meridian::config
