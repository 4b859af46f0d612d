#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

// Accessors for the IPv4, IPv6 and TCP header fields that the lab reads and rewrites.
namespace meridian::lab {

// Returns the packet's raw destination address (4 or 16 bytes), or "" if it is not a valid IP packet.
std::string_view packet_destination(std::string_view packet);
// Returns the index of the lab network that contains a raw IP address (see network.h), or `network_count` if
// there is none.
std::size_t network_index_of_address(std::string_view address, std::size_t network_count);
inline std::size_t destination_network_index(std::string_view packet, std::size_t network_count) {
  return network_index_of_address(packet_destination(packet), network_count);
}

inline constexpr unsigned kTcpProtocol = 6, kUdpProtocol = 17;

// The header fields by which network faults select packets.
struct PacketHeader {
  struct Endpoint {
    std::size_t network = 0;
    unsigned host = 0;       // host number (see network.h), or 0 for an anycast address
    unsigned anycast = 0;    // number of the anycast address, from 1
    std::uint16_t port = 0;  // 0 for ICMP, and for fragments after the first
  };
  Endpoint source, destination;
  bool is_v4 = true;
  unsigned protocol = 0;
  std::size_t bytes = 0;
};
// Reads the header of a packet that travels between two networks. The packet must have a destination.
PacketHeader read_packet_header(std::string_view packet, std::size_t from, std::size_t to);

// Returns the ICMP message "port unreachable" or "no route" for the sender of the packet (RFC 792, RFC 4443).
// The packet must have a destination.
std::string make_unreachable_message(std::string_view packet, bool is_no_route);

// A view of a packet's TCP segment. Skips IPv4 options; does not support IPv6 extension headers.
class TcpSegment {
 public:
  // Returns a view of the packet's TCP segment, or nullopt if the packet is not TCP, or is fragmented or
  // truncated.
  static std::optional<TcpSegment> from_packet(std::span<char> packet);

  std::uint16_t source_port() const { return read_u16(tcp_); }
  std::uint16_t destination_port() const { return read_u16(tcp_ + 2); }
  // Both port setters also update the TCP checksum.
  void set_source_port(std::uint16_t port) { replace_u16_with_checksum(tcp_, port); }
  void set_destination_port(std::uint16_t port) { replace_u16_with_checksum(tcp_ + 2, port); }
  // source_hash() returns a hash of the source address and port; destination_hash() does the same for the
  // destination.
  std::uint64_t source_hash() const { return endpoint_hash(false); }
  std::uint64_t destination_hash() const { return endpoint_hash(true); }

  bool is_v4() const;
  // Returns true for a SYN without ACK.
  bool is_initial_syn() const;
  // Returns true if the segment carries data, FIN or RST.
  bool has_data_fin_or_rst() const;

 private:
  TcpSegment(std::span<char> packet, std::size_t tcp) : packet_(packet), tcp_(tcp) {}
  std::uint16_t read_u16(std::size_t at) const;
  void write_u16(std::size_t at, std::uint16_t number);
  void replace_u16_with_checksum(std::size_t at, std::uint16_t number);
  std::uint64_t endpoint_hash(bool of_receiver) const;

  std::span<char> packet_;
  std::size_t tcp_;  // offset of the TCP header in the packet
};

}  // namespace meridian::lab
