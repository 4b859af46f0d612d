#pragma once

#include <memory>
#include <string>
#include <vector>

#include "config/edge_config.h"
#include "config/problems.h"
#include "lib/net/address_rules.h"

// The addresses that origins of a fleet's configuration may have (lib/net/address_rules.h). An edge's own
// file comes from its operator and is not limited. A document that comes from elsewhere is limited by the
// file of the program that reads it.
namespace meridian::config {

// The rules of an edge, from its own file. An edge that can only be reached on loopback may also use origins
// on loopback: its clients can reach them anyway.
std::shared_ptr<const OutboundAddressRules> origin_address_rules(const EdgeConfig& local);
// The rules of a program that listens at `listen` and whose file allows `allowed`.
std::shared_ptr<const OutboundAddressRules> origin_address_rules(const SocketAddress& listen,
                                                                 const std::vector<Cidr>& allowed);

// Checks the addresses in the urls. Host names are not resolved here.
void check_origin_addresses(const std::vector<SiteConfig>& sites, const OutboundAddressRules& rules,
                            Diagnostics& problems);
// The same for a document that has passed all other checks. The error has one line for each mistake.
[[nodiscard]] Result<void> check_origin_addresses(const std::vector<SiteConfig>& sites,
                                                  const OutboundAddressRules& rules, const std::string& name);

}  // namespace meridian::config
