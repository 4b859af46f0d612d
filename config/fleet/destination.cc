#include "config/fleet/destination.h"

#include <arpa/inet.h>

#include <algorithm>
#include <charconv>

#include "config/check/check_parts.h"
#include "lib/http/text/chars.h"
#include "lib/http/url/url_parts.h"

namespace meridian::config {

Destination::Destination(std::string_view url) {
  if (constexpr std::string_view kUnix = "unix:/"; url.starts_with(kUnix)) {
    host = url.substr(0, url.find_first_of(":?", kUnix.size()));
    return;
  }
  const http::UrlParts parts = http::split_url(url, http::AuthorityEnd::kSlashQueryOrFragment);
  std::string_view name = parts.authority;
  port = http::equals_ignoring_case(parts.scheme, "https") ? 443 : 80;
  if (const std::size_t colon = name.rfind(':'); colon != std::string_view::npos && !name.ends_with(']')) {
    std::from_chars(name.data() + colon + 1, name.data() + name.size(), port);
    name = name.substr(0, colon);
  }
  if (name.starts_with('[')) name = name.substr(1, name.size() - 2);
  while (name.ends_with('.')) name.remove_suffix(1);
  host = name;
  std::ranges::transform(host, host.begin(), http::to_lower);

  // RFC 6761 section 6.3.
  const bool is_localhost = host == "localhost" || host.ends_with(".localhost");
  address = SocketAddress::from_ip(is_localhost ? "127.0.0.1" : host, port).value_or(SocketAddress());
  // Some resolvers accept such forms as 10.1 and 0x0a000001.
  if (sockaddr_in v4{}; !address.is_valid() && ::inet_aton(host.c_str(), &v4.sin_addr) != 0) {
    v4.sin_family = AF_INET;
    address = SocketAddress::from_sockaddr(reinterpret_cast<const sockaddr*>(&v4), sizeof v4);
    address.set_port(port);
  }
  if (!address.is_valid()) return;
  const SocketAddress plain = extract_embedded_ipv4(address);
  host = is_loopback(plain) || plain.is_unspecified() ? "localhost" : plain.ip();
}

}  // namespace meridian::config
