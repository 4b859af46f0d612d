#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "deploy/lab/layout.h"

// The values of --origin.
namespace meridian::lab {

struct OriginOption {
  std::string region;  // "": the lab chooses
  UserApp app;
};

// Parses "[REGION=]http[s]://HOST[:PORT][/PATH]". Pure.
[[nodiscard]] Result<OriginOption> parse_origin_option(std::string_view text);
// Fails if there are too many, or one names a region that the world lacks.
[[nodiscard]] Result<void> check_origin_options(const std::vector<OriginOption>& apps,
                                                const config::WorldConfig& world);
// Sets `addresses`, by the host's own resolver. Blocks.
[[nodiscard]] Result<void> resolve_app_addresses(UserApp& app);

}  // namespace meridian::lab
