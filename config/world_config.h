#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "config/kinds.h"
#include "lib/base/result.h"

// A world for meridian-lab: regions, places and what is between them, as plain values made from tables like
// an edge's configuration (config/edge_config.h).
namespace meridian::config {

#include "config/table_members.def"

struct WorldRegionConfig {
#include "config/params/world_region.def"
};
struct WorldPlaceConfig {
#include "config/params/world_place.def"
};
struct WorldLinkConfig {
#include "config/params/world_link.def"
};
struct WorldConfig {
#include "config/params/world.def"
};

#include "config/table_end.def"

// The kinds of resolvers that a place can have.
inline constexpr std::string_view kResolverKinds[] = {"subnet", "plain", "late"};

// Name servers, and origins, that a world can have at most.
inline constexpr std::size_t kMaxWorldServers = 8;

// Places, of a world whose regions use BGP. An edge can have as many routers.
inline constexpr std::size_t kMaxPlacesWithBgp = 64;

// Reads and checks a file; errors as load_edge() gives them. Lists that the file leaves out have their
// defaults.
[[nodiscard]] Result<WorldConfig> load_world(const std::string& path);
[[nodiscard]] Result<WorldConfig> load_world_text(std::string_view text, const std::string& name);
// Reads a world whose regions are those of a fleet. The file must have no `regions`. `control`,
// `name_servers`, `origins` and `places` stay empty if the file leaves them out.
[[nodiscard]] Result<WorldConfig> load_world_with_regions(std::vector<WorldRegionConfig> regions,
                                                          std::string_view text, const std::string& name);

// Bits per second of "100mbit", "64kbit", "1gbit" or "9600bit".
std::optional<std::uint64_t> parse_bit_rate(std::string_view text);

}  // namespace meridian::config
