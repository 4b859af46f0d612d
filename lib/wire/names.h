#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "lib/wire/json_object_reader.h"

namespace meridian::wire {

inline constexpr std::size_t kMaxEdgeNameBytes = 63;
inline constexpr std::size_t kMaxRegionBytes = 63;

// Returns true for a valid edge or region name: 1 to 63 lower-case letters, digits, '-', '_' and '.',
// starting and ending with a letter or digit. Such names appear in certificates, header fields and addresses.
bool is_edge_name(std::string_view name);
// Reads a JSON member that must be a valid edge or region name.
std::string read_edge_or_region_name(JsonObjectReader& fields, std::string_view member);

}  // namespace meridian::wire
