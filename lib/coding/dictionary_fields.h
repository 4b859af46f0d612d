#pragma once

#include <array>
#include <optional>
#include <string>
#include <string_view>

#include "lib/http/message.h"

// The header fields of Compression Dictionary Transport (RFC 9842 section 2).
namespace meridian::coding {

// A SHA-256 digest.
using Digest = std::array<char, 32>;
Digest sha256_digest(std::string_view bytes);

inline constexpr std::string_view kAvailableDictionary = "Available-Dictionary";
inline constexpr std::string_view kUseAsDictionary = "Use-As-Dictionary";

// Returns true if browsers and the edge interpret the match pattern identically: a path whose only special
// character is "*".
bool is_dictionary_pattern(std::string_view pattern);

// Appends a Use-As-Dictionary line whose id is `target`, the path and query of the response. Appends nothing
// if the target is too long for an id, or has characters that would need escaping.
void append_use_as_dictionary(std::string_view pattern, std::string_view target, std::string& lines);

// A cached older response that the client offers as a compression dictionary.
struct OfferedDictionary {
  Digest digest = {};
  std::string_view target;  // path and query of the cached response; points into the request
};
// Parses the Available-Dictionary and Dictionary-ID request headers. Returns nullopt if either is absent or
// malformed.
std::optional<OfferedDictionary> parse_offered_dictionary(const http::FieldList& request);

}  // namespace meridian::coding
