#pragma once

#include <cstdint>
#include <vector>

#include "edge/tiers/object.h"
#include "lib/base/bytes.h"
#include "lib/http/message.h"
#include "lib/http/range.h"

namespace meridian::edge {

// One range of a body, as a 206 has brought it.
struct PartialBody {
  http::ContentRange range;
  std::vector<SharedBytes> body;
};

// Adds those bytes of the stored part `old` that `part` lacks, where both are of one representation and touch
// (RFC 9111 section 3.4). `fields` came with `part`. False: they do not, or would be larger than `most_bytes`
// together; `part` stays as it was.
bool merge_partial_bodies(const Object& old, const http::FieldList& fields, std::uint64_t max_bytes,
                          PartialBody& part);

}  // namespace meridian::edge
