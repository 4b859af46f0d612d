#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "lib/http/message.h"

// The messages that reveal whether a server offers HTTP/3. Pure functions, which need no QUIC library.
namespace meridian::probe {

// Servers ignore a shorter first datagram (RFC 9000 section 14.1).
inline constexpr std::size_t kQuicProbeBytes = 1200;

// Returns a datagram of a reserved QUIC version. A server answers it with Version Negotiation and keeps no
// state (RFC 9000 section 6). Both connection IDs are derived from `nonce`.
std::string make_quic_probe(std::uint64_t nonce);

// Returns true if `datagram` is the Version Negotiation packet for that probe, and lists QUIC version 1.
bool offers_quic_v1(std::string_view datagram, std::uint64_t nonce);

// Returns the port at which the value of an Alt-Svc field offers HTTP/3 on the same host (RFC 7838 section
// 3), or nullopt if it has no such offer.
std::optional<std::uint16_t> advertised_http3_port(std::string_view alt_svc);
std::optional<std::uint16_t> advertised_http3_port(const http::ResponseHead& head);

}  // namespace meridian::probe
