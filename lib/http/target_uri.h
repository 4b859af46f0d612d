#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/http/message.h"

// The cache key: a request's target URI in one normal form (RFC 3986 section 6.2, RFC 9110 section 4.2.3), so
// that two different resources never share a key, and different spellings of one resource have the same key:
// purges and invalidations find all of them by it.
//
// The key is "scheme://host[:port]path[?query]". Host in lower case, its trailing dot and a default port
// dropped. In the path: percent-encodings of unreserved characters decoded, all others in upper hex,
// characters that a path may not hold raw encoded, dot segments removed; %2F stays, // stays, ";" stays.
// Refused: %00 in a path, control characters, a fragment, an invalid host. The query is normalised in the
// same way, parameter by parameter; "?" with nothing behind it is not the same as none. Old applications
// send a "%" that two hex digits do not follow: in a path it counts as "%25", and a parameter that has one is
// left exactly as it is.
//
// The origin receives path and query byte for byte as the client sent them (RFC 9110 section 7.7), because
// applications sign them and build links of them. So the responses to two spellings may differ, and each
// spelling keeps its own: otherwise one client could choose the response that all others get. The origin does
// not get the parameters that a policy removes from a query, and sorted parameters come to it in that order,
// for the same reason.
namespace meridian::http {

struct UriPolicy {
  bool sort_query = false;  // by name; parameters of one name keep their order
  bool drop_query = false;
  // Parameter names that neither key nor origin sees; "*" stands for any characters: "utm_*", "fbclid".
  std::vector<std::string> drop_parameters;
  bool changes_queries() const { return sort_query || drop_query || !drop_parameters.empty(); }
  bool operator==(const UriPolicy&) const = default;
};

enum class UriError : std::uint8_t { kNone, kScheme, kHost, kNul, kControl, kFragment, kNotAPath };
std::string_view token_of(UriError error);

// Path and query as the origin is asked for them, of TargetKey::spelled.
std::string_view original_target_of(std::string_view spelled);

// A key and the positions of its parts; the strings' memory is used again by the next call.
struct TargetKey {
  std::string text;
  // Set if the origin is asked in another spelling than that of `text`: the key for the responses to this
  // spelling, which is `text`, a line feed and the spelling. Otherwise empty.
  std::string spelled;
  std::uint32_t host_begin = 0;  // behind "://"
  std::uint32_t path_begin = 0;
  bool has_query = false;  // false: path() surely has none
  // Scheme and authority as the last key had them, in normal form: the next request is mostly for the same.
  std::string last_origin;

  std::string_view scheme() const { return std::string_view(text).substr(0, host_begin - 3); }
  std::string_view authority() const {
    return std::string_view(text).substr(host_begin, path_begin - host_begin);
  }
  std::string_view path() const { return std::string_view(text).substr(path_begin); }  // with the query
  // The key under which responses are stored.
  const std::string& storage_key() const { return spelled.empty() ? text : spelled; }
  // Path and query for the origin.
  std::string_view origin_target() const { return spelled.empty() ? path() : original_target_of(spelled); }
};

// `path`: path and query as received, beginning with "/". Fills `key`; on error its content means nothing. A
// target that is normal already costs one scan and a copy.
UriError make_cache_key(std::string_view scheme, std::string_view authority, std::string_view path,
                        const UriPolicy& policy, TargetKey& key);
inline UriError make_cache_key(const RequestHead& request, const UriPolicy& policy, TargetKey& key) {
  return make_cache_key(request.scheme, request.authority, request.path, policy, key);
}

// Whether dot segments, plain or encoded, lead above "/": behind an origin's base path they would leave it.
bool escapes_root(std::string_view target);

// Writes the host of an authority into `host`, in lower case, without port and trailing dot; returns false if
// the host is invalid. Used to choose the site.
bool extract_host(std::string_view authority, std::string& host);

// An http(s) URI reference resolved against a request's target (RFC 3986 section 5.2): for Location and
// Content-Location. False if the reference is malformed or not an http(s) URI.
struct ResolvedUri {
  std::string scheme;
  std::string authority;
  std::string path;  // with the query, without the fragment
};
bool resolve_reference(const RequestHead& base, std::string_view reference, ResolvedUri& to);

}  // namespace meridian::http
