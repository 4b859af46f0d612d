#pragma once

#include <cstdint>
#include <string_view>

#include "edge/fill/fetch_context.h"
#include "edge/fill/fill.h"
#include "edge/tiers/object.h"
#include "lib/http/message.h"

namespace meridian::edge {

// Creates the cache object under `key` for a sliced body of `length` bytes, after a 206 has delivered a part
// of it. If an object of the same version exists, updates its headers instead (RFC 9111 section 3.4).
// `fields` are the header fields of `head`; `asked` is the request. Returns an empty Ref if no tier has space
// or the head is incomplete.
Ref<const Object> begin_sliced_object(const FetchContext& scope, std::string_view key, const FillHead& head,
                                      const http::FieldList& fields, const http::RequestHead& request_head,
                                      std::uint64_t length);

}  // namespace meridian::edge
