#pragma once

#include <string_view>

namespace meridian::drill {

// The parsed Cache-Status field of a response (RFC 9211).
struct ParsedCacheStatus {
  std::string_view edge;  // that has answered: the last member; "": there is no field
  bool is_hit = false;    // of this edge, or of another one that it has asked
};
ParsedCacheStatus read_cache_status(std::string_view field);

}  // namespace meridian::drill
