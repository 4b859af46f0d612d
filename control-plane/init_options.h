#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "lib/net/address.h"

// Turns the options of `meridian-control init` into a configuration.
namespace meridian::control {

std::string node_url_for_host(const std::string& host, std::uint16_t port);

// Returns the text of a new node's configuration file. `hosts` are the names and addresses at which other
// machines reach the node; without any, the node's own address is used.
std::string make_initial_config_text(const SocketAddress& listen, const std::string& data_folder,
                                     std::vector<std::string> hosts, const std::string& node);

}  // namespace meridian::control
