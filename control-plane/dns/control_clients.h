#pragma once

#include <memory>

#include "config/schema/dns_config.h"
#include "lib/nodes/control_node_clients.h"

namespace meridian::name_server {

[[nodiscard]] Result<std::unique_ptr<ControlNodeClients>> make_control_clients(
    EventLoop& loop, Resolver& resolver, const config::DnsControlConfig& config,
    std::shared_ptr<ControlNodeAddresses> addresses);

// Reads the token file again, because the token may have been rotated. On failure, the last token stays in
// use.
Result<void> reload_api_token(const config::DnsControlConfig& config, ControlNodeClients& clients);

}  // namespace meridian::name_server
