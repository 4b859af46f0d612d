#pragma once

#include <string_view>

namespace meridian::drill {

// The parsed Cache-Status field of a response (RFC 9211).
struct ParsedCacheStatus {
  std::string_view edge;  // the responding edge (last list member); "" if the field is absent
  bool is_hit = false;    // true if this edge or an upstream edge had a cache hit
};
ParsedCacheStatus read_cache_status(std::string_view field);

}  // namespace meridian::drill
