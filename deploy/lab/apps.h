#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "deploy/lab/layout.h"

// One value of the --origin option.
namespace meridian::lab {

struct OriginOption {
  std::string region;  // region to place the origin in; empty lets the lab choose
  UserApp app;
};

// Parses "[REGION=]http[s]://HOST[:PORT][/PATH]".
[[nodiscard]] Result<OriginOption> parse_origin_option(std::string_view text);
// Validates the --origin options. Fails if there are too many, or if one names an unknown region.
[[nodiscard]] Result<void> check_origin_options(const std::vector<OriginOption>& apps,
                                                const config::LabTopologyConfig& world);
// Fills in `app.addresses` with the host's system resolver. Blocks.
[[nodiscard]] Result<void> resolve_app_addresses(UserApp& app);

}  // namespace meridian::lab
