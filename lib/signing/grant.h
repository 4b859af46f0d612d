#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "lib/net/address.h"

namespace meridian::signing {

// A URL as the client has sent it, without the parameters of its signature.
struct Url {
  std::string_view scheme;
  std::string_view authority;
  std::string_view target;  // path and query
};

// Many URLs. In each part "*" matches any characters and "?" one, but never those of another part.
struct UrlPattern {
  std::string scheme = "*";
  std::string authority = "*";  // in lower case
  std::string path = "*";
  std::string query = {};

  bool matches(const Url& url) const;
};

// Appends the patterns that a path stands for, which may have a query behind "\?" or "?". Without one, a path
// that ends in "*" allows any query, and another path none. `origin` gives scheme and authority.
void append_url_patterns(const UrlPattern& origin, std::string_view target, std::vector<UrlPattern>& to);

// The access that a signature allows.
struct AccessGrant {
  std::vector<UrlPattern> urls = {};  // empty: the one URL that was signed
  std::int64_t begins_s = 0;
  std::int64_t expires_s = 0;
  std::optional<Cidr> network = {};
};

enum class SignatureError : std::uint8_t { kMalformed, kMismatch };

// The arguments of `meridian sign`.
struct SigningRequest {
  Url url;
  std::int64_t expires_s = 0;
  std::string_view paths = {};  // a pattern; empty: only the URL
  std::optional<Cidr> network = {};
};

}  // namespace meridian::signing
