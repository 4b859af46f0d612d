#include "lib/http/url/target_uri.h"

#include <algorithm>
#include <array>
#include <utility>

#include "lib/http/text/chars.h"
#include "lib/http/text/fast_equals.h"
#include "lib/http/text/pattern.h"
#include "lib/http/url/authority.h"
#include "lib/http/url/percent_decoding.h"

namespace meridian::http {
namespace {

// Character classes for normalizing paths and queries. In a query, kPlain, kDot and kQuestion are copied
// unchanged.
enum Class : std::uint8_t {
  kPlain,     // copied unchanged: unreserved, sub-delims, ":", "@", "/"
  kDot,       // ".": copied unchanged, unless it is part of a "." or ".." path segment
  kQuestion,  // "?", which ends the path
  kEncode,    // not a URI character, so it is percent-encoded
  kPercent,   // starts a percent-encoding
  kRefuse,    // invalid in a URI: control characters and space
  kHash,      // "#", which starts a fragment and is invalid in a request target
};

constexpr std::array<Class, 256> make_classes() {
  std::array<Class, 256> classes{};
  for (std::size_t i = 0; i < 256; ++i) classes[i] = i <= 0x20 || i == 0x7f ? kRefuse : kEncode;
  for (const char* c = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_~!$&'()*+,;=:@/";
       *c != '\0'; ++c) {
    classes[static_cast<unsigned char>(*c)] = kPlain;
  }
  classes['.'] = kDot;
  classes['%'] = kPercent;
  classes['?'] = kQuestion;
  classes['#'] = kHash;
  return classes;
}
constexpr std::array<Class, 256> kClasses = make_classes();

Class character_class(char c) { return kClasses[static_cast<unsigned char>(c)]; }

bool is_unreserved(char c) {
  return is_letter(c) || is_digit(c) || c == '-' || c == '.' || c == '_' || c == '~';
}

void append_encoded(char c, std::string& to) {
  static constexpr char kHex[] = "0123456789ABCDEF";
  const auto byte = static_cast<unsigned char>(c);
  to += '%';
  to += kHex[byte >> 4U];
  to += kHex[byte & 15U];
}

// Appends `text` with normalized percent-encodings (RFC 3986 section 6.2.2). A "%" that starts no valid
// encoding is treated as a literal and sets `broken`.
UriError append_normal(std::string_view text, bool is_query, std::string& to, bool& broken) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    const std::size_t begin = i;
    while (i < text.size() && character_class(text[i]) <= kQuestion) ++i;
    to.append(text, begin, i - begin);
    if (i == text.size()) break;
    const Class found = character_class(text[i]);
    if (found == kRefuse) return UriError::kControl;
    if (found == kHash) return UriError::kFragment;
    const int byte = found == kPercent ? percent_escape_at(text, i) : -1;
    if (byte == 0 && !is_query) return UriError::kNul;
    broken = broken || (found == kPercent && byte < 0);
    const char c = byte < 0 ? text[i] : static_cast<char>(byte);
    if (byte >= 0) i += 2;
    if (is_unreserved(c))
      to += c;
    else
      append_encoded(c, to);
  }
  return UriError::kNone;
}

// Appends one normalized query parameter. If it has a "%" without two hex digits, appends it unchanged,
// because purge requests spell it the same way.
UriError append_parameter(std::string_view parameter, std::string& to) {
  const std::size_t begin = to.size();
  bool broken = false;
  const UriError error = append_normal(parameter, true, to, broken);
  if (!broken || error != UriError::kNone) return error;
  to.resize(begin);
  to += parameter;
  return UriError::kNone;
}

UriError append_query(std::string_view query, std::string& to) {
  for (std::size_t at = 0; at <= query.size();) {
    const std::size_t end = std::min(query.find('&', at), query.size());
    to += at == 0 ? '?' : '&';
    const UriError error = append_parameter(query.substr(at, end - at), to);
    if (error != UriError::kNone) return error;
    at = end + 1;
  }
  return UriError::kNone;
}

// Removes dot segments in place (RFC 3986 section 5.2.4) from the path that starts with "/" at `begin`.
void remove_dot_segments(std::string& text, std::size_t begin) {
  std::size_t out = begin;
  std::size_t in = begin;
  while (in < text.size()) {
    const std::size_t end = std::min(text.find('/', in + 1), text.size());
    const std::string_view segment = std::string_view(text).substr(in, end - in);  // includes the leading "/"
    const bool last = end == text.size();
    const bool up = segment == "/..";
    if (up || segment == "/.") {
      while (up && out > begin && text[--out] != '/') {
      }
      if (last) text[out++] = '/';
    } else {
      std::copy(text.begin() + static_cast<std::ptrdiff_t>(in),
                text.begin() + static_cast<std::ptrdiff_t>(end),
                text.begin() + static_cast<std::ptrdiff_t>(out));
      out += segment.size();
    }
    in = end;
  }
  text.resize(out);
}

std::string_view parameter_name(std::string_view parameter) {
  return parameter.substr(0, parameter.find('='));
}

bool is_dropped(std::string_view parameter, const UriPolicy& policy) {
  return matches_name_list(policy.drop_parameters, parameter_name(parameter));
}

// Separator in UrlCacheKey::key_with_raw_target, between the normalized key and the target as the client sent
// it. It is unambiguous because two consecutive line feeds occur nowhere else in a key. URLs contain no line
// feeds, and a Vary key has a header name after each one.
constexpr std::string_view kSpelling = "\n\nas ";

void begin_spelling(std::string_view sent, UrlCacheKey& key) {
  key.key_with_raw_target.assign(key.text).append(kSpelling).append(sent);
}

struct QueryParameter {
  std::string_view sent;
  std::string_view normal;
};

// Appends the query to the cache key, without the parameters that `policy` drops. If `policy.sort_query` is
// set, sorts the parameters by normalized name. `path` is the path as the client sent it.
UriError append_chosen(std::string_view path, std::string_view query, const UriPolicy& policy,
                       UrlCacheKey& key) {
  std::string normal;  // all normalized parameters; reserved for the worst case, so views into it stay valid
  normal.reserve(3 * query.size());
  std::vector<QueryParameter> kept;
  for (std::size_t at = 0; at <= query.size();) {
    const std::size_t end = std::min(query.find('&', at), query.size());
    const std::size_t begin = normal.size();
    const std::string_view sent = query.substr(at, end - at);
    const UriError error = append_parameter(sent, normal);
    if (error != UriError::kNone) return error;
    const std::string_view normalized = std::string_view(normal).substr(begin);
    if (!is_dropped(normalized, policy)) kept.push_back({sent, normalized});
    at = end + 1;
  }
  if (policy.sort_query) {
    std::stable_sort(kept.begin(), kept.end(), [](const QueryParameter& a, const QueryParameter& b) {
      return parameter_name(a.normal) < parameter_name(b.normal);
    });
  }
  bool is_normal = key.path() == path;
  char before = '?';
  for (const QueryParameter& parameter : kept) {
    key.text += std::exchange(before, '&');
    key.text += parameter.normal;
    is_normal = is_normal && parameter.sent == parameter.normal;
  }
  if (is_normal) return UriError::kNone;
  begin_spelling(path, key);
  before = '?';
  for (const QueryParameter& parameter : kept) {
    key.key_with_raw_target += std::exchange(before, '&');
    key.key_with_raw_target += parameter.sent;
  }
  return UriError::kNone;
}

// Returns the offset of the first character that may need normalization. A dot counts only directly after a
// slash, where it may start a "." or ".." segment.
std::size_t plain_prefix(std::string_view path) {
  static_assert(kPlain == 0);
  std::size_t i = 0;
  while (i + 4 <= path.size() && (character_class(path[i]) | character_class(path[i + 1]) |
                                  character_class(path[i + 2]) | character_class(path[i + 3])) == 0)
    i += 4;
  for (; i < path.size(); ++i) {
    const Class found = character_class(path[i]);
    if (found != kPlain && (found != kDot || path[i - 1] == '/')) break;
  }
  return i;
}

bool is_plain_query(std::string_view query) {
  return std::all_of(query.begin(), query.end(), [](char c) { return character_class(c) <= kQuestion; });
}

UriError append_target(std::string_view target, const UriPolicy& policy, UrlCacheKey& key) {
  const std::size_t plain = plain_prefix(target);
  key.has_query = plain < target.size();
  if (plain == target.size() ||
      (target[plain] == '?' && !policy.has_query_rewriting() && is_plain_query(target.substr(plain)))) {
    key.text += target;
    return UriError::kNone;
  }
  const std::size_t path_end = std::min(target.find('?', plain), target.size());
  const bool chooses = path_end < target.size() && policy.has_query_rewriting();
  const std::string_view path = target.substr(0, path_end);
  if (path_end == plain) {
    key.text += path;
  } else {
    bool broken = false;
    const UriError error = append_normal(path, false, key.text, broken);
    if (error != UriError::kNone) return error;
    remove_dot_segments(key.text, key.path_begin);
  }
  if (chooses && !policy.drop_query) return append_chosen(path, target.substr(path_end + 1), policy, key);
  const std::string_view sent = chooses ? path : target;
  if (sent.size() > path.size()) {
    const UriError error = append_query(target.substr(path_end + 1), key.text);
    if (error != UriError::kNone) return error;
  }
  if (key.path() != sent) begin_spelling(sent, key);
  return UriError::kNone;
}

}  // namespace

std::string_view extract_original_target(std::string_view spelled) {
  return spelled.substr(spelled.find(kSpelling) + kSpelling.size());
}

bool has_traversal_above_root(std::string_view target) {
  const std::string path = percent_decode(target.substr(0, target.find('?')));
  int depth = 0;
  for (std::size_t at = 0; at <= path.size() && depth >= 0;) {
    const std::size_t end = std::min(path.find('/', at), path.size());
    const std::string_view segment = std::string_view(path).substr(at, end - at);
    if (segment == "..")
      --depth;
    else if (!segment.empty() && segment != ".")
      ++depth;
    at = end + 1;
  }
  return depth < 0;
}

std::string_view reason_token(UriError error) {
  switch (error) {
    case UriError::kNone:
      return "none";
    case UriError::kScheme:
      return "uri-scheme";
    case UriError::kHost:
      return "uri-host";
    case UriError::kNul:
      return "uri-nul";
    case UriError::kControl:
      return "uri-control";
    case UriError::kFragment:
      return "uri-fragment";
    case UriError::kNotAPath:
      return "uri-not-a-path";
  }
  return "none";
}

UriError make_cache_key(std::string_view scheme, std::string_view authority, std::string_view path,
                        const UriPolicy& policy, UrlCacheKey& key) {
  const bool is_plain = fast_equals(scheme, "http");
  const bool secure = !is_plain && equals_ignoring_case(scheme, "https");
  if (!secure && !is_plain && !equals_ignoring_case(scheme, "http")) return UriError::kScheme;
  if (path.empty() || path.front() != '/') return UriError::kNotAPath;
  key.key_with_raw_target.clear();
  const std::string_view before = secure ? "https://" : "http://";
  key.host_begin = static_cast<std::uint32_t>(before.size());
  const std::string& last = key.last_origin;
  if (last.size() != before.size() + authority.size() || !fast_equals({last.data(), before.size()}, before) ||
      !fast_equals({last.data() + before.size(), authority.size()}, authority)) {
    key.text.assign(before);
    if (!append_normalized_authority(authority, secure ? 443 : 80, key.text)) return UriError::kHost;
    key.last_origin = key.text;
  }
  key.text.assign(key.last_origin);
  key.path_begin = static_cast<std::uint32_t>(key.text.size());
  return append_target(path, policy, key);
}

}  // namespace meridian::http
