#include "deploy/lab/packet.h"

#include <string>

#include "lib/base/hash.h"

namespace meridian::lab {
namespace {

constexpr std::size_t kV4Header = 20, kV6Header = 40, kTcpHeader = 20;
constexpr std::size_t kV4Source = 12, kV4Address = 4, kV6Source = 8, kV6Address = 16;
constexpr unsigned kIcmp = 1, kV6Fragment = 44, kIcmpV6 = 58;
constexpr unsigned kFin = 1, kSyn = 2, kRst = 4, kAck = 16;

unsigned byte_at(std::string_view packet, std::size_t at) { return static_cast<unsigned char>(packet[at]); }

unsigned ip_version(std::string_view packet) { return packet.empty() ? 0 : byte_at(packet, 0) >> 4; }

// Decodes a network number written as decimal digits in an IPv6 group: 2001:db8:12::1 is in network twelve.
unsigned decimal(unsigned high, unsigned low) { return (high & 15U) * 100 + (low >> 4) * 10 + (low & 15U); }

std::string big_endian_u16(std::size_t number) {
  return {static_cast<char>(number >> 8 & 255U), static_cast<char>(number & 255U)};
}

// Returns the Internet checksum (RFC 1071).
std::string internet_checksum(std::string_view bytes) {
  unsigned sum = 0;
  for (std::size_t i = 0; i < bytes.size(); ++i) sum += byte_at(bytes, i) << (i % 2 == 0 ? 8U : 0U);
  while (sum > 0xFFFFU) sum = (sum & 0xFFFFU) + (sum >> 16);
  return big_endian_u16(~sum & 0xFFFFU);
}

std::string_view packet_source(std::string_view packet) {
  return ip_version(packet) == 4 ? packet.substr(kV4Source, kV4Address)
                                 : packet.substr(kV6Source, kV6Address);
}

PacketHeader::Endpoint endpoint_at(std::string_view address, std::size_t network) {
  const unsigned number = address.size() == kV4Address ? byte_at(address, 3)
                                                       : decimal(byte_at(address, 14), byte_at(address, 15));
  const bool is_own = network_index_of_address(address, network + 1) == network;
  return {network, is_own ? number : 0, is_own ? 0 : number};
}

}  // namespace

std::string_view packet_destination(std::string_view packet) {
  if (ip_version(packet) == 4 && packet.size() >= kV4Header)
    return packet.substr(kV4Source + kV4Address, kV4Address);
  if (ip_version(packet) == 6 && packet.size() >= kV6Header)
    return packet.substr(kV6Source + kV6Address, kV6Address);
  return {};
}

std::size_t network_index_of_address(std::string_view address, std::size_t network_count) {
  unsigned number = 0;
  if (address.size() == kV4Address && address.starts_with("\xc6\x12")) number = byte_at(address, 2);
  if (address.size() == kV6Address && address.starts_with("\x20\x01\x0d\xb8"))
    number = decimal(byte_at(address, 4), byte_at(address, 5));
  return number == 0 || number > network_count ? network_count : number - 1;
}

PacketHeader read_packet_header(std::string_view packet, std::size_t from, std::size_t to) {
  const auto u16_at = [&](std::size_t at) {
    return static_cast<std::uint16_t>(byte_at(packet, at) << 8 | byte_at(packet, at + 1));
  };
  const bool is_v4 = ip_version(packet) == 4;
  PacketHeader header{endpoint_at(packet_source(packet), from), endpoint_at(packet_destination(packet), to),
                      is_v4, byte_at(packet, is_v4 ? 9 : 6), packet.size()};
  std::size_t payload = is_v4 ? (byte_at(packet, 0) & 15U) * 4 : kV6Header;
  bool is_first_fragment = !is_v4 || (u16_at(6) & 0x1FFFU) == 0;
  if (!is_v4 && header.protocol == kV6Fragment && packet.size() >= payload + 8) {
    header.protocol = byte_at(packet, payload);
    is_first_fragment = u16_at(payload + 2) >> 3 == 0;
    payload += 8;
  }
  const bool has_ports = header.protocol == kTcpProtocol || header.protocol == kUdpProtocol;
  if (has_ports && is_first_fragment && packet.size() >= payload + 4) {
    header.source.port = u16_at(payload);
    header.destination.port = u16_at(payload + 2);
  }
  return header;
}

std::string make_unreachable_message(std::string_view packet, bool is_no_route) {
  constexpr std::size_t kQuotedBytes = 128, kHopLimit = 64;
  const bool is_v4 = ip_version(packet) == 4;
  const unsigned type = is_v4 ? 3 : 1, code = is_no_route ? 0 : is_v4 ? 3 : 4;
  std::string icmp = big_endian_u16(type << 8 | code).append(6, '\0').append(packet.substr(0, kQuotedBytes));
  const std::string addresses = std::string(packet_destination(packet)).append(packet_source(packet));
  const std::string pseudo_header =
      is_v4 ? "" : addresses + big_endian_u16(icmp.size()) + big_endian_u16(kIcmpV6);
  icmp.replace(2, 2, internet_checksum(pseudo_header + icmp));
  if (!is_v4) {
    return big_endian_u16(0x6000).append(2, '\0') + big_endian_u16(icmp.size()) +
           big_endian_u16(kIcmpV6 << 8 | kHopLimit) + addresses + icmp;
  }
  std::string ip = big_endian_u16(0x4500) + big_endian_u16(kV4Header + icmp.size()).append(4, '\0') +
                   big_endian_u16(kHopLimit << 8 | kIcmp).append(2, '\0') + addresses;
  return ip.replace(10, 2, internet_checksum(ip)) + icmp;
}

std::optional<TcpSegment> TcpSegment::from_packet(std::span<char> packet) {
  const std::string_view bytes(packet.data(), packet.size());
  std::size_t tcp = 0;
  if (ip_version(bytes) == 4 && bytes.size() >= kV4Header) {
    const bool is_whole = (byte_at(bytes, 6) & 0x3FU) == 0 && byte_at(bytes, 7) == 0;
    if (byte_at(bytes, 9) == kTcpProtocol && is_whole) tcp = (byte_at(bytes, 0) & 15U) * 4;
  } else if (ip_version(bytes) == 6 && bytes.size() >= kV6Header) {
    if (byte_at(bytes, 6) == kTcpProtocol) tcp = kV6Header;
  }
  if (tcp < kV4Header || bytes.size() < tcp + kTcpHeader) return std::nullopt;
  return TcpSegment(packet, tcp);
}

std::uint16_t TcpSegment::read_u16(std::size_t at) const {
  const std::string_view bytes(packet_.data(), packet_.size());
  return static_cast<std::uint16_t>(byte_at(bytes, at) << 8 | byte_at(bytes, at + 1));
}

void TcpSegment::write_u16(std::size_t at, std::uint16_t number) {
  packet_[at] = static_cast<char>(number >> 8);
  packet_[at + 1] = static_cast<char>(number & 255U);
}

// Replaces a 16-bit field and updates the checksum incrementally (RFC 1624, equation 3).
void TcpSegment::replace_u16_with_checksum(std::size_t at, std::uint16_t number) {
  constexpr std::size_t kChecksum = 16;
  const auto inverse = [](unsigned value) { return ~value & 0xFFFFU; };
  unsigned sum = inverse(this->read_u16(tcp_ + kChecksum)) + inverse(this->read_u16(at)) + number;
  sum = (sum & 0xFFFFU) + (sum >> 16);
  sum = (sum & 0xFFFFU) + (sum >> 16);
  write_u16(at, number);
  write_u16(tcp_ + kChecksum, static_cast<std::uint16_t>(inverse(sum)));
}

std::uint64_t TcpSegment::endpoint_hash(bool of_receiver) const {
  const std::string_view bytes(packet_.data(), packet_.size());
  const std::size_t size = is_v4() ? kV4Address : kV6Address;
  const std::size_t at = (is_v4() ? kV4Source : kV6Source) + (of_receiver ? size : 0);
  return hash_bytes(bytes.substr(at, size), read_u16(tcp_ + (of_receiver ? 2 : 0)));
}

bool TcpSegment::is_v4() const { return ip_version({packet_.data(), packet_.size()}) == 4; }

bool TcpSegment::is_initial_syn() const {
  const unsigned flags = read_u16(tcp_ + 12) & 0xFFU;
  return (flags & (kSyn | kAck)) == kSyn;
}

bool TcpSegment::has_data_fin_or_rst() const {
  const unsigned flags = read_u16(tcp_ + 12) & 0xFFU;
  const std::size_t header = (read_u16(tcp_ + 12) >> 12) * 4U;
  return (flags & (kFin | kRst)) != 0 || packet_.size() > tcp_ + header;
}

}  // namespace meridian::lab
