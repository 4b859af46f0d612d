#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "edge/tiers/object.h"
#include "lib/coding/body_codec.h"
#include "lib/coding/dictionary_fields.h"

namespace meridian::edge {

// Describes which encoded variant of a response body an object holds (docs/serve/compression.md). Stored
// after the response head, whose header fields always describe the body as the origin sent it. Plain data,
// written verbatim to disk and memcached.
struct BodyEncodingInfo {
  coding::Digest digest = {};     // digest of the body as the origin sent it
  std::uint64_t stored_hash = 0;  // hash of the stored bytes
  std::uint32_t plain_bytes = 0;  // size of the body as the origin sent it

  // The content coding of the stored bytes. On the primary response (as opposed to an encoded variant of it),
  // kPlain means that compression does not shrink the body.
  coding::Coding coding = coding::Coding::kPlain;
  coding::CompressionEffort effort = coding::CompressionEffort::kFast;
  std::uint16_t unused = 0;
};
static_assert(sizeof(BodyEncodingInfo) == 48);

// Returns the BodyEncodingInfo of a stored head, or nullopt if it has none.
std::optional<BodyEncodingInfo> body_encoding_info(std::string_view stored_head);
inline std::optional<BodyEncodingInfo> body_encoding_info(const Object& object) {
  return body_encoding_info(object.head());
}

// Appends the BodyEncodingInfo to a stored head, replacing any existing one. If the coding is not plain,
// marks the response as stored compressed; see is_stored_compressed().
void set_body_encoding_info(const BodyEncodingInfo& info, std::string& stored_head, ObjectMeta& meta);

// Returns the size of the response body as the origin sent it.
inline std::uint64_t original_body_size(const Object& response) {
  const std::optional<BodyEncodingInfo> info = body_encoding_info(response);
  return info ? info->plain_bytes : response.body_size();
}

}  // namespace meridian::edge
