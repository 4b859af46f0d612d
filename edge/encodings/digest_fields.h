#pragma once

#include <algorithm>
#include <iterator>
#include <string>
#include <string_view>

#include "lib/http/message.h"

namespace meridian::edge {

// Returns true if the header or trailer field is a digest of the body as the origin sent it. A response in
// another coding omits such fields.
inline bool is_digest_field(const http::Field& field) {
  constexpr std::string_view kNames[] = {"Content-Digest", "Repr-Digest", "Digest", "Content-MD5"};
  return field.id == http::FieldId::kOther &&
         std::any_of(std::begin(kNames), std::end(kNames),
                     [&](std::string_view name) { return http::equals_ignoring_case(name, field.name); });
}

inline std::string without_digest_fields(std::string_view block) {
  http::FieldList fields;
  http::parse_header_block(block, fields);
  std::string others;
  for (const http::Field& field : fields) {
    if (!is_digest_field(field)) http::append_field(others, field.name, field.value);
  }
  return others;
}

}  // namespace meridian::edge
