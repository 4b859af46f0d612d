#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/coding/coding.h"

// Entity tags of compressed forms. Each holds the origin's tag, and can be turned back into it:
//
//   origin    form
//   "v1"      "v1~br~0123456789ab"   a stored form; the digits come from its bytes
//   "v1"      W/"v1~br~s"            compressed while it streams, so its bytes are not known
//   W/"v1"    W/"v1~br~w"
namespace meridian::coding {

// `mark`: a hash of a stored form's bytes; nothing for a stream. Appends a malformed `origin_tag` unchanged.
void append_variant_etag(std::string_view origin_tag, Coding coding,
                         std::optional<std::uint64_t> content_hash, std::string& to);

// An entity tag, taken apart. One without a suffix is the tag of the plain form.
struct VariantEtag {
  std::string_view opaque;  // of the origin's tag, without quotes
  bool is_weak = false;     // the origin's tag
  Coding coding = Coding::kPlain;
};
// Returns nothing if the text is no entity tag.
std::optional<VariantEtag> parse_variant_etag(std::string_view text);

// Appends the value of an If-Match or If-None-Match with the origin's tags in place of those of forms.
void append_origin_etags(std::string_view list, std::string& to);

// Returns the member of an If-None-Match that names a form of the response with the tag `etag`, in a coding
// that the client accepts; a member in the coding `wanted` goes first. Empty: there is none.
std::string_view find_matching_variant_etag(std::string_view list, std::string_view etag,
                                            const AcceptedCodings& accepted, Coding wanted);

}  // namespace meridian::coding
