#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/net/address.h"

namespace meridian::signing {

// A URL as the client sent it, without its signature parameters.
struct SignedUrlParts {
  std::string_view scheme;
  std::string_view authority;
  std::string_view target;  // path and query
};

// A wildcard pattern for URLs. In each component, "*" matches any characters and "?" exactly one; wildcards
// never match across components.
struct UrlPattern {
  std::string scheme = "*";
  std::string authority = "*";  // pattern for host and port, in lowercase
  std::string path = "*";
  std::string query = {};

  bool matches(const SignedUrlParts& url) const;
};

// Converts `target`, a signed path with wildcards, to URL patterns and appends them to `to`. The scheme and
// authority come from `origin`. In `target`:
// - "\?" separates the path from the query.
// - A plain "?" is ambiguous: the separator, or a one-character wildcard. A pattern is added for each
//   meaning.
// - If there is no query, a path that ends in "*" allows any query. Other paths allow none.
void append_url_patterns(const UrlPattern& origin, std::string_view target, std::vector<UrlPattern>& to);

// The access that a signature allows.
struct AccessGrant {
  std::vector<UrlPattern> urls = {};  // allowed URL patterns; empty allows only the exact URL that was signed
  std::int64_t begins_s = 0;
  std::int64_t expires_s = 0;
  std::optional<Cidr> network = {};
};

enum class SignatureError : std::uint8_t { kMalformed, kMismatch };

// The arguments of `meridian sign`.
struct SigningRequest {
  SignedUrlParts url;
  std::int64_t expires_s = 0;
  std::string_view paths = {};  // path pattern to allow; empty means only `url`
  std::optional<Cidr> network = {};
};

}  // namespace meridian::signing
