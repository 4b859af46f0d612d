#pragma once

#include <algorithm>
#include <iterator>
#include <string_view>

#include "lib/http/message.h"

namespace meridian::edge {

// Returns true if the header or trailer field is a digest of the uncompressed body. Compressed variants omit
// such fields.
inline bool is_digest_field(const http::Field& field) {
  constexpr std::string_view kNames[] = {"Content-Digest", "Repr-Digest", "Digest", "Content-MD5"};
  return field.id == http::FieldId::kOther &&
         std::any_of(std::begin(kNames), std::end(kNames),
                     [&](std::string_view name) { return http::equals_ignoring_case(name, field.name); });
}

}  // namespace meridian::edge
