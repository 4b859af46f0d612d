#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "lib/base/result.h"

namespace meridian::upstream {

// The parsed URL of an upstream target.
struct OriginUrl {
  bool tls = false;
  // Host to connect to, in lower case and without brackets. A service name such as "_http._tcp.example.test"
  // is resolved through SRV records.
  std::string host;
  std::string name;         // TLS server name: the host without any SRV service labels
  std::uint16_t port = 0;   // TCP port; 0 means that the SRV records supply the ports
  std::string authority;    // Host header value, without a default port or SRV service labels
  std::string base_path;    // prefix for every request path, without a trailing slash; may be empty
  std::string socket_path;  // set for a Unix socket, which has no `host`

  // Parses "http[s]://host[:port][/base]" or "unix:/path". Rejects userinfo, query and fragment.
  [[nodiscard]] static Result<OriginUrl> parse(std::string_view url);
};

}  // namespace meridian::upstream
