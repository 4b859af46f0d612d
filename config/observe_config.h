#pragma once

#include <string>
#include <vector>

#include "config/diagnostics.h"
#include "config/kinds.h"

// The `observe` block of meridian-control and meridian-dns. The structs are generated from parameter tables;
// see config/edge_config.h.
namespace meridian::config {

#include "config/table_members.def"

struct ObserveConfig {
#include "config/params/observe.def"
};
struct DnsObserveConfig : ObserveConfig {
#include "config/params/dns_observe.def"
};

#include "config/table_end.def"

// Validates the `observe` block. `has_secret` is true if the program has another secret to use instead of
// `observe.secret`.
void check_observe_config(const ObserveConfig& config, bool has_secret, Diagnostics& problems);
// Returns the neighbours' addresses. The configuration must already be validated.
std::vector<SocketAddress> neighbour_observer_addresses(const ObserveConfig& config);
// Returns the configured observer name, or else the machine's host name.
std::string observer_name(const ObserveConfig& config);

}  // namespace meridian::config
