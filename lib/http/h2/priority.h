#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

// Which response a connection sends first (RFC 9218). Pure functions.
namespace meridian::http::h2 {

struct Priority {
  std::uint32_t urgency = 3;    // 0 goes first, 7 last
  bool is_incremental = false;  // shares the connection with others of its urgency
  bool operator==(const Priority&) const = default;
};

// The value of a Priority field or a PRIORITY_UPDATE frame; nothing if it is malformed.
std::optional<Priority> parse_priority(std::string_view text);

// The priority for a client that names none: resources that a page needs for rendering go first.
Priority default_priority_for_type(std::string_view content_type);

}  // namespace meridian::http::h2
