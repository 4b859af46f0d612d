#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "lib/wire/json_fields.h"

namespace meridian::wire {

inline constexpr std::size_t kMaxEdgeNameBytes = 63;
inline constexpr std::size_t kMaxRegionBytes = 63;

// Names of edges and regions stand in certificates, header fields and addresses: 1 to 63 small letters,
// digits, '-', '_' and '.', the first and the last one a letter or digit.
bool is_edge_name(std::string_view name);
// Reads a member that must be such a name.
std::string read_edge_or_region_name(JsonObjectReader& fields, std::string_view member);

}  // namespace meridian::wire
