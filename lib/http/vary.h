#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/http/message.h"

// Vary handling and the secondary cache key (RFC 9111 section 4.1).
namespace meridian::http {

struct VaryPolicy {
  std::size_t names_max = 8;
  // Accept-Encoding is normalized to the acceptable subset of these codings, in this order, because the
  // origin's choice depends only on that. An empty list disables normalization.
  std::vector<std::string> encodings = {"zstd", "br", "gzip"};
  // Whether to sort the Accept-Language members that have equal weight. Off by default, because some origins
  // use the first member.
  bool sort_languages = false;
  // Identifies the site rules that matched the request and that change its response. If set, even to "", it
  // becomes part of the variant key, like a request header named in Vary.
  std::optional<std::string> selector;
  // Headers whose client values are not forwarded to the origin. They are treated as absent when selecting a
  // variant.
  std::vector<std::string> replaced;
  // Patterns of cookie names that do not affect the variant; see lib/http/cookies.h.
  std::vector<std::string> ignored_cookies;
};

// Pseudo-header name that stands for VaryPolicy::selector (the site rules that matched the request) in a
// canonical Vary list. No real header can have this name.
inline constexpr std::string_view kSelectorName = ":selector";
// Returns true if a stored Vary list is usable under this policy. If `policy.selector` is set, responses also
// vary by the site rules that matched, so the list must include kSelectorName.
bool is_vary_list_usable(std::string_view names, const VaryPolicy& policy);

enum class VaryKind : std::uint8_t {
  kNone,     // the response does not vary
  kNames,    // the response varies by the named headers
  kStar,     // "Vary: *", which matches no request
  kTooMany,  // more names than the limit, or a name that is not a token
};
// Fills `names` with the canonical Vary list: lowercase, sorted, deduplicated and joined by ",".
VaryKind parse_vary(const FieldList& response, const VaryPolicy& policy, std::string& names);

// Appends the request's secondary key to a primary key: the normalized value of each header in `names`. An
// absent header differs from an empty one. Entries start with a line feed, which primary keys never contain.
// Normalization joins multiple lines, removes white space around commas in list headers (including unknown
// headers made only of tokens and quoted strings), and applies the policy to Accept-Encoding and
// Accept-Language.
void append_variant_key(std::string_view names, const FieldList& request, const VaryPolicy& policy,
                        std::string& key);

// Appends the normalized Accept-Encoding, such as "br,gzip" or "identity". Send the same value to the origin,
// so that it cannot vary on information missing from the key.
void normalize_accept_encoding(std::string_view accept_encoding, const VaryPolicy& policy, std::string& to);

}  // namespace meridian::http
