#pragma once

#include <cstdint>
#include <optional>

#include "edge/request/request_facts.h"
#include "edge/tiers/object.h"
#include "lib/http/message.h"
#include "lib/http/range.h"

namespace meridian::edge {

// The single range that a request wants, as a stored part (206) holds it.
struct CachedRangeMatch {
  http::FieldList fields;  // of the part; views of the object
  std::uint64_t length = 0;
  http::ByteRange held;
  http::ByteRange wanted;
  bool is_not_modified = false;  // the client has it already: 304
};

// Empty: the part does not hold all that is wanted, or the request's conditions ask for something else.
std::optional<CachedRangeMatch> match_cached_range(const RequestState& facts, const Object& part,
                                                   std::int64_t now_s);

}  // namespace meridian::edge
