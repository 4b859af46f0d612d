#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

// Response priorities (RFC 9218), as pure functions.
namespace meridian::http {

struct Priority {
  std::uint32_t urgency = 3;    // 0 is the most urgent, 7 the least
  bool is_incremental = false;  // true if the response may be interleaved with others of the same urgency
  bool operator==(const Priority&) const = default;
};

// Parses a Priority header or a PRIORITY_UPDATE value. Returns nullopt if it is malformed.
std::optional<Priority> parse_priority(std::string_view text);

// Returns the default priority for a content type, used if the client sets none. Render-blocking resources go
// first.
Priority priority_for_content_type(std::string_view content_type);

}  // namespace meridian::http
