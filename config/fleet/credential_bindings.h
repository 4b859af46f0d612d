#pragma once

#include "config/schema/edge_config.h"

namespace meridian::config {

// Returns true if the site `after` presents each credential (Reach::kSecret) only where `before` does: to the
// same URL, under the same Host, and with the same verification of the server.
//
// Conditions of rules are not evaluated, so the answer errs towards false. A credential counts as configured
// for a URL if every combination of rules sends it there, and as sent if any combination does.
bool keeps_credential_bindings(const SiteConfig& before, const SiteConfig& after);

}  // namespace meridian::config
