#pragma once

#include <string>
#include <vector>

#include "config/edge_config.h"
#include "control-plane/cli/commands.h"
#include "lib/base/result.h"

namespace meridian::cli {

// `meridian bird`, which needs no control plane.
[[nodiscard]] Result<void> print_bird_config(const Options& options);

// A configuration of BIRD 2 that announces what the edges of a machine have on their devices, and nothing
// else. The first one says to whom. `passwords`: one for each router; "" for none. `sources`: the machine's
// addresses on the way to routers of other networks, at most one of each family. Pure.
std::string bird_config(const std::vector<config::AnnounceConfig>& edges,
                        const std::vector<std::string>& passwords,
                        const std::vector<SocketAddress>& sources = {});

}  // namespace meridian::cli
