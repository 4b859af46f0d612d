#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/http/message.h"

// Vary and the secondary key (RFC 9111 section 4.1).
namespace meridian::http {

struct VaryPolicy {
  std::size_t names_max = 8;
  // Accept-Encoding is reduced to these, in this order, and only to whether each is acceptable, because the
  // origin's choice depends only on that. Empty: it is not reduced.
  std::vector<std::string> encodings = {"zstd", "br", "gzip"};
  // Sorts the members of Accept-Language with equal weight. Off by default, because some origins use the
  // first one.
  bool sort_languages = false;
  // An additional text by which responses differ, besides the request's header fields; may be empty. Requests
  // with another text get another variant.
  std::optional<std::string> selector;
  // Fields that the origin does not get from the client: whatever a request has there is as if it were
  // absent.
  std::vector<std::string> replaced;
  // Cookies of these names do not count; see lib/http/cookies.h.
  std::vector<std::string> ignored_cookies;
};

// Stands for the selector in a canonical list. No field has this name.
inline constexpr std::string_view kSelectorName = ":selector";
// Whether the list is one by which a request with this policy may find its variant.
bool is_vary_list_usable(std::string_view names, const VaryPolicy& policy);

enum class VaryKind : std::uint8_t {
  kNone,     // one response for all
  kNames,    // depends on the named fields
  kStar,     // matches nothing
  kTooMany,  // more names than the limit, or a name that is no token
};
// Fills `names` with the canonical list: lower case, sorted, each once, joined by ",".
VaryKind parse_vary(const FieldList& response, const VaryPolicy& policy, std::string& names);

// Appends the variant of this request to a primary key: for each name of the canonical list, its normalised
// value. An absent field differs from an empty one. Primary keys have no line feed, so that the two cannot
// run into each other. Normalised: lines joined; white space around commas dropped in fields that are lists,
// or unknown and made of nothing but tokens and quoted strings; Accept-Encoding and Accept-Language by
// policy.
void append_variant_key(std::string_view names, const FieldList& request, const VaryPolicy& policy,
                        std::string& key);

// The reduced form of an Accept-Encoding that is present, such as "br,gzip" or "identity": also what the
// origin should be sent, so that the origin cannot choose by information that is not in the key.
void append_normalized_encoding(std::string_view accept_encoding, const VaryPolicy& policy, std::string& to);

}  // namespace meridian::http
