#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "lib/base/result.h"
#include "lib/dns/ip_bytes.h"
#include "lib/dns/siphash.h"

namespace meridian::dns {

inline constexpr std::size_t kClientCookieBytes = 8;
inline constexpr std::size_t kServerCookieBytes = 16;

// DNS server cookies (RFC 7873), with which a client proves that its source address is not spoofed. Uses the
// RFC 9018 format, so servers with the same secrets accept each other's cookies. Immutable.
class ServerCookies {
 public:
  // New cookies use the first secret, and all secrets are accepted for validation. `secrets` must not be
  // empty.
  explicit ServerCookies(std::vector<SipKey> secrets) : secrets_(std::move(secrets)) {}
  // Parses a secrets file, which has one secret of 32 hex digits per line.
  [[nodiscard]] static Result<ServerCookies> parse_secrets(std::string_view text);

  // Writes a new server cookie of kServerCookieBytes bytes to `to`.
  void write_cookie(std::string_view client_cookie, const IpBytes& client, std::uint32_t now_s,
                    char* to) const;
  // Validates `option`, the client cookie followed by the server cookie. Returns false if it is invalid or
  // more than an hour old.
  bool is_valid(std::string_view option, const IpBytes& client, std::uint32_t now_s) const;

 private:
  std::vector<SipKey> secrets_;
};

}  // namespace meridian::dns
