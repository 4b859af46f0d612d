#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "edge/tiers/object.h"
#include "lib/coding/coder.h"
#include "lib/coding/dictionary_fields.h"

namespace meridian::edge {

// Says which form of a response's body an object holds (docs/compression.md). The note stands behind the
// stored head, whose fields always describe the body as the origin sent it. Plain data, written unchanged to
// disk and to memcached.
struct BodyEncodingInfo {
  coding::Digest digest = {};     // of the body as the origin sent it
  std::uint64_t stored_hash = 0;  // a hash of the bytes that the object holds
  std::uint32_t plain_bytes = 0;  // of the body as the origin sent it
  // kPlain in the note of a response: compression does not shrink its body.
  coding::Coding coding = coding::Coding::kPlain;
  coding::CompressionEffort effort = coding::CompressionEffort::kFast;
  std::uint16_t unused = 0;
};
static_assert(sizeof(BodyEncodingInfo) == 48);

// Returns nothing if the stored head has no note.
std::optional<BodyEncodingInfo> body_encoding_info(std::string_view stored_head);
inline std::optional<BodyEncodingInfo> body_encoding_info(const Object& object) {
  return body_encoding_info(object.head());
}

// Puts the note behind a stored head, in place of any that is there. With a compressed body the response is
// packed from now on; see is_packed().
void set_body_encoding_info(const BodyEncodingInfo& note, std::string& stored_head, ObjectMeta& meta);

// The size of a response's body as the origin sent it.
inline std::uint64_t original_body_size(const Object& response) {
  const std::optional<BodyEncodingInfo> note = body_encoding_info(response);
  return note ? note->plain_bytes : response.body_size();
}

}  // namespace meridian::edge
