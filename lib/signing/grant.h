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

// Appends to `to` the URL patterns that a signed wildcard path allows. `origin` supplies the scheme and
// authority.
// - "\?" separates the path from the query.
// - A plain "?" may be that separator or a one-character wildcard, so both patterns are added.
// - Without a query, a path ending in "*" allows any query, and other paths allow none.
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
