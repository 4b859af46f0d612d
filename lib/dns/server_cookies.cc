#include "lib/dns/server_cookies.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "lib/base/digest.h"
#include "lib/dns/wire.h"

namespace meridian::dns {
namespace {

// Size of a server cookie before its hash: version, three reserved bytes, timestamp.
constexpr std::size_t kHeadBytes = 8;
constexpr std::int32_t kOldest_s = 3600;
constexpr std::int32_t kAhead_s = 300;  // tolerated clock skew of other servers

// Computes the hash in a server cookie (RFC 9018). `head` is the part of the cookie that precedes the hash.
std::uint64_t cookie_hash(const SipKey& secret, std::string_view client_cookie, std::string_view head,
                          const IpBytes& client) {
  std::array<char, kClientCookieBytes + kHeadBytes + 16> bytes;
  char* end = std::copy(client_cookie.begin(), client_cookie.end(), bytes.data());
  end = std::copy(head.begin(), head.end(), end);
  end = std::copy(client.view().begin(), client.view().end(), end);
  return siphash(secret, {bytes.data(), static_cast<std::size_t>(end - bytes.data())});
}

unsigned hex_digit_value(char c) { return static_cast<unsigned>(c <= '9' ? c - '0' : c - 'a' + 10); }

}  // namespace

Result<ServerCookies> ServerCookies::parse_secrets(std::string_view text) {
  std::vector<SipKey> secrets;
  for (int number = 1; !text.empty(); ++number) {
    std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    while (line.ends_with('\r') || line.ends_with(' ')) line.remove_suffix(1);
    if (line.empty()) continue;
    SipKey secret;
    if (line.size() != 2 * secret.size() || !is_hex(line)) {
      return fail(ErrorCode::kInvalid, ErrorSource::kOperator,
                  "line " + std::to_string(number) +
                      " must have 32 hex digits in lower case, as `openssl rand -hex 16` writes them");
    }
    for (std::size_t i = 0; i < secret.size(); ++i)
      secret[i] =
          static_cast<unsigned char>(hex_digit_value(line[2 * i]) * 16 + hex_digit_value(line[2 * i + 1]));
    secrets.push_back(secret);
  }
  if (secrets.empty()) return fail(ErrorCode::kInvalid, ErrorSource::kOperator, "the file is empty");
  return ServerCookies(std::move(secrets));
}

void ServerCookies::write_cookie(std::string_view client_cookie, const IpBytes& client, std::uint32_t now_s,
                                 char* to) const {
  to[0] = 1;
  to[1] = to[2] = to[3] = 0;
  write_u32(to + 4, now_s);
  const std::uint64_t hash = cookie_hash(secrets_.front(), client_cookie, {to, kHeadBytes}, client);
  for (std::size_t i = 0; i < 8; ++i) to[kHeadBytes + i] = static_cast<char>((hash >> (8 * i)) & 0xFFU);
}

bool ServerCookies::is_valid(std::string_view option, const IpBytes& client, std::uint32_t now_s) const {
  if (option.size() != kClientCookieBytes + kServerCookieBytes) return false;
  const std::string_view own = option.substr(kClientCookieBytes);
  if (own[0] != 1) return false;
  const std::uint32_t made_s =
      (static_cast<std::uint32_t>(read_u16(own.data() + 4)) << 16U) | read_u16(own.data() + 6);
  // Use serial number arithmetic (RFC 1982), because the timestamp wraps in 2106.
  const auto age_s = static_cast<std::int32_t>(now_s - made_s);
  if (age_s > kOldest_s || age_s < -kAhead_s) return false;
  std::uint64_t hash = 0;
  for (std::size_t i = 0; i < 8; ++i)
    hash |= static_cast<std::uint64_t>(static_cast<unsigned char>(own[kHeadBytes + i])) << (8 * i);
  const std::string_view client_cookie = option.substr(0, kClientCookieBytes);
  return std::any_of(secrets_.begin(), secrets_.end(), [&](const SipKey& secret) {
    return cookie_hash(secret, client_cookie, own.substr(0, kHeadBytes), client) == hash;
  });
}

}  // namespace meridian::dns
