#pragma once

#include <cstdint>
#include <vector>

#include "edge/tiers/object.h"
#include "lib/base/bytes.h"
#include "lib/http/caching/range.h"
#include "lib/http/message.h"
#include "lib/representation/representation.h"

namespace meridian::edge {

// One byte range of a body, as delivered by a 206 response.
struct PartialBody {
  http::ContentRange range;
  std::vector<SharedBytes> body;
};

// Extends `part` with the bytes of the cached partial response `old`, if both belong to the same
// representation and overlap or are adjacent (RFC 9111 section 3.4). `fields` are the headers of `part`.
// Returns false, leaving `part` unchanged, if they cannot be combined or would exceed `max_bytes`.
bool merge_partial_bodies(const Object& old, const http::FieldList& fields, std::uint64_t max_bytes,
                          PartialBody& part);

// Returns true if `stored` has the content of plain `ranges` in a coding, and is at most a second older.
bool is_concurrent_compressed_copy(const Object& stored, const representation::Representation& ranges,
                                   std::int64_t received_s);

}  // namespace meridian::edge
