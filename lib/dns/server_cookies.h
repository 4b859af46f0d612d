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

// Cookies by which a client shows that it has received an earlier answer, so that its address is not forged
// (RFC 7873), in the form of RFC 9018: servers with the same secrets accept each other's. Immutable.
class ServerCookies {
 public:
  // The first secret makes cookies; all are accepted. At least one.
  explicit ServerCookies(std::vector<SipKey> secrets) : secrets_(std::move(secrets)) {}
  // Each line has one secret of 32 hex digits.
  [[nodiscard]] static Result<ServerCookies> parse(std::string_view text);

  // Writes kServerCookieBytes.
  void write_cookie(std::string_view client_cookie, const IpBytes& client, std::uint32_t now_s,
                    char* to) const;
  // `option`: the client's cookie with the one that it got. False also for a cookie older than an hour.
  bool is_valid(std::string_view option, const IpBytes& client, std::uint32_t now_s) const;

 private:
  std::vector<SipKey> secrets_;
};

}  // namespace meridian::dns
