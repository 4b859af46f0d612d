#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string_view>

#include "lib/dns/client_subnet.h"
#include "lib/dns/name.h"
#include "lib/dns/wire.h"

namespace meridian::dns {

// A question as a client has sent it. The views point into the message.
struct Query {
  std::string_view message;
  std::string_view question;  // name, type and class, byte for byte; empty if there is no whole one
  std::uint16_t type = 0;
  std::uint16_t record_class = 0;
  bool has_edns = false;  // RFC 6891; without it the fields below have these values
  bool wants_signatures = false;
  std::uint16_t udp_bytes = kMinUdpBytes;  // that the client takes
  std::string_view subnet_option;          // RFC 7871; empty: none
  ClientSubnet subnet;
  std::string_view cookie_option;  // RFC 7873; empty: none
  std::size_t name_bytes = 0;
  std::array<char, kMaxNameBytes> name_buffer;  // not set up, because that would take longer than reading

  std::string_view name() const { return {name_buffer.data(), name_bytes}; }  // in small letters
};

// Reads a message into a new Query. Returns kNoError if there is a question to answer, another code if that
// is the answer, and nothing if the message must not be answered: a response, or less than a header.
std::optional<Rcode> parse_query(std::string_view message, Query& to);

}  // namespace meridian::dns
