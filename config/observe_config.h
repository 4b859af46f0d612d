#pragma once

#include <string>
#include <vector>

#include "config/kinds.h"
#include "config/problems.h"

// The block `observe` of meridian-control and meridian-dns, as plain values made from tables: see
// config/edge_config.h.
namespace meridian::config {

#include "config/table_members.def"

struct ObserveConfig {
#include "config/params/observe.def"
};
struct DnsObserveConfig : ObserveConfig {
#include "config/params/dns_observe.def"
};

#include "config/table_end.def"

// `has_secret`: the program has another secret that it can use.
void check_observe_config(const ObserveConfig& config, bool has_secret, Diagnostics& problems);
// The addresses of the neighbours. The configuration must have been checked.
std::vector<SocketAddress> neighbour_addresses(const ObserveConfig& config);
// The observer's name, or that of the machine.
std::string observer_name(const ObserveConfig& config);

}  // namespace meridian::config
