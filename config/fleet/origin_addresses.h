#pragma once

#include <memory>
#include <string>
#include <vector>

#include "config/load/diagnostics.h"
#include "config/schema/edge_config.h"
#include "lib/net/address_rules.h"

// Restricts the origin addresses that a fleet configuration may use (lib/net/address_rules.h). A fleet
// configuration arrives over the network, so each program restricts it by the settings in its own local file.
// Origins in an edge's own file are trusted and unrestricted.
namespace meridian::config {

// Returns an edge's origin address rules, from its own file. An edge that listens only on loopback may also
// use loopback origins, since its clients can reach those anyway.
std::shared_ptr<const OutboundAddressRules> origin_address_rules(const EdgeConfig& local);
// Returns the origin address rules of a program that listens on `listen`. `allowed` holds the networks from
// `allow_origins` in the program's own configuration file.
std::shared_ptr<const OutboundAddressRules> origin_address_rules(const SocketAddress& listen,
                                                                 const std::vector<Cidr>& allowed);
// Returns the rules for all connections that an edge makes for `site`. `of_edge` may be nullptr.
std::shared_ptr<const OutboundAddressRules> site_address_rules(
    const SiteConfig& site, const std::shared_ptr<const OutboundAddressRules>& of_edge);

// Checks the Unix sockets among the sites' origins against an edge's `rules`. No other program uses them.
void check_origin_sockets(const std::vector<SiteConfig>& sites, const OutboundAddressRules& rules,
                          Diagnostics& problems);
// Checks the IP literals in the sites' origin URLs against `rules`. Host names are not resolved here.
void check_origin_addresses(const std::vector<SiteConfig>& sites, const OutboundAddressRules& rules,
                            Diagnostics& problems);
// Checks the origin addresses of a fleet configuration that has passed all other checks. The error has one
// line per problem.
[[nodiscard]] Result<void> check_origin_addresses(const std::vector<SiteConfig>& sites,
                                                  const OutboundAddressRules& rules, const std::string& name);

}  // namespace meridian::config
