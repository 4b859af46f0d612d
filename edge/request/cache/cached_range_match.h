#pragma once

#include <cstdint>
#include <optional>

#include "edge/request/request_state.h"
#include "edge/tiers/object.h"
#include "lib/http/message.h"
#include "lib/http/range.h"

namespace meridian::edge {

// The single range that a request wants, located within a cached partial response (206).
struct CachedRangeMatch {
  http::FieldList fields;  // headers of the partial response; they point into the cached object
  std::uint64_t length = 0;
  http::ByteRange held;
  http::ByteRange wanted;
  bool is_not_modified = false;  // true if the client already has this version and gets a 304
};

// Returns nullopt if the cached part does not cover the requested range, or If-Range does not match.
std::optional<CachedRangeMatch> match_cached_range(const RequestState& request_state, const Object& part,
                                                   std::int64_t now_s);

}  // namespace meridian::edge
