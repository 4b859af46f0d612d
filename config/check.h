#pragma once

#include <string>
#include <string_view>

#include "config/edge_config.h"
#include "config/problems.h"

namespace meridian::config {

// Whether sites and members come from a control plane.
bool has_control_plane(const EdgeConfig& config);
// Whether the edge has joined its control plane, or will join by its join token. Such an edge has a
// certificate of the cluster. The file below in `control.data` holds the certificate and its key.
inline constexpr std::string_view kIdentityFile = "identity.pem";
bool joins_cluster(const EdgeConfig& config);
// Whether the edge shows this certificate to other edges, because `peers.tls` names no other.
bool presents_cluster_certificate(const EdgeConfig& config);

// Checks that need more than one value: duplicates, files that cannot be read, values that contradict each
// other. Also sets the defaults that depend on other values (a site's name).
void apply_defaults_and_validate(EdgeConfig& config, Diagnostics& problems);

// A warning for operators about memcached servers whose weight is too small to get any keys; empty: there
// are none.
std::string memcached_weight_warning(const EdgeConfig& config);

}  // namespace meridian::config
