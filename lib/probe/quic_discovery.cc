#include "lib/probe/quic_discovery.h"

#include <algorithm>
#include <charconv>

namespace meridian::probe {
namespace {

constexpr std::size_t kQuicVersionBytes = 4;

// Returns an 8-byte connection ID with its length prefix.
std::string encode_connection_id(std::uint64_t id) {
  std::string encoded(1, '\x08');
  for (unsigned shift = 0; shift < 64; shift += 8) encoded += static_cast<char>(id >> shift);
  return encoded;
}

}  // namespace

std::string make_quic_probe(std::uint64_t nonce) {
  // This is a long header with a version of the reserved form 0x?a?a?a?a (RFC 9000 section 15).
  std::string datagram = "\xc0\x1a\x2a\x3a\x4a";
  datagram.append(encode_connection_id(nonce)).append(encode_connection_id(~nonce));
  datagram.resize(kQuicProbeBytes);
  return datagram;
}

bool offers_quic_v1(std::string_view datagram, std::uint64_t nonce) {
  constexpr unsigned kLongHeader = 0x80;
  constexpr std::string_view kVersion1("\0\0\0\1", kQuicVersionBytes);
  if (datagram.empty() || (static_cast<unsigned char>(datagram.front()) & kLongHeader) == 0) return false;
  // The answer has version 0, and the connection IDs in reverse order (RFC 9000 section 17.2.1).
  std::string header(kQuicVersionBytes, '\0');
  header.append(encode_connection_id(~nonce)).append(encode_connection_id(nonce));
  if (!datagram.substr(1).starts_with(header)) return false;
  std::string_view versions = datagram.substr(1 + header.size());
  if (versions.size() % kQuicVersionBytes != 0) return false;
  while (!versions.empty() && !versions.starts_with(kVersion1)) versions.remove_prefix(kQuicVersionBytes);
  return !versions.empty();
}

std::optional<std::uint16_t> advertised_http3_port(std::string_view alt_svc) {
  constexpr std::string_view kOffer = "h3=\":";
  while (!alt_svc.empty()) {
    alt_svc.remove_prefix(std::min(alt_svc.find_first_not_of(", \t"), alt_svc.size()));
    std::uint16_t port = 0;
    if (alt_svc.starts_with(kOffer))
      std::from_chars(alt_svc.data() + kOffer.size(), alt_svc.data() + alt_svc.size(), port);
    if (port != 0) return port;
    alt_svc.remove_prefix(std::min(alt_svc.find(','), alt_svc.size()));
  }
  return std::nullopt;
}

std::optional<std::uint16_t> advertised_http3_port(const http::ResponseHead& head) {
  const http::Field* const field = head.fields.find("Alt-Svc");
  return field == nullptr ? std::nullopt : advertised_http3_port(field->value);
}

}  // namespace meridian::probe
