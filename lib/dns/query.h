#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/dns/client_subnet.h"
#include "lib/dns/name.h"
#include "lib/dns/wire.h"

namespace meridian::dns {

// A parsed DNS query. The views point into the message.
struct DnsQuery {
  std::string_view message;
  std::string_view question;  // raw name, type and class; empty if the question is incomplete
  std::uint16_t type = 0;
  std::uint16_t record_class = 0;
  // True if the query has an OPT record (RFC 6891); otherwise the fields below keep their defaults.
  bool has_edns = false;
  bool is_dnssec_ok = false;
  std::uint16_t udp_bytes = kMinUdpBytes;  // largest UDP payload that the client accepts
  std::string_view subnet_option;          // raw Client Subnet option (RFC 7871); empty if absent
  ClientSubnet subnet;
  std::string_view cookie_option;  // raw cookie option (RFC 7873); empty if absent
  std::size_t name_bytes = 0;
  // Storage for the query name. Left uninitialized, because zeroing would cost more than parsing.
  std::array<char, kMaxNameBytes> name_buffer;

  // The query name in lowercase wire format.
  std::string_view name() const { return {name_buffer.data(), name_bytes}; }
  bool desires_recursion() const { return (message[2] & 1) != 0; }  // the RD flag
};

// Parses a message into a fresh DnsQuery. Returns kNoError for a valid query, another code to send as the
// error response, or nullopt if the message must be ignored (a response, or shorter than a header).
std::optional<Rcode> parse_query(std::string_view message, DnsQuery& to);

}  // namespace meridian::dns
