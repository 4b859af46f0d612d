#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

// The fields of IPv4 and IPv6 packets that the lab reads and changes. Pure functions.
namespace meridian::lab {

// The address that a packet goes to: 4 or 16 bytes; "" if the packet has none.
std::string_view packet_destination(std::string_view packet);
// The place of the network that such an address is in, as network.h numbers them; `most` if there is none.
std::size_t network_index_of_address(std::string_view address, std::size_t network_count);
inline std::size_t destination_network_index(std::string_view packet, std::size_t network_count) {
  return network_index_of_address(packet_destination(packet), network_count);
}

// The TCP segment of a packet. Options of IPv4 are skipped, extension headers of IPv6 are not.
class TcpSegment {
 public:
  // Nothing if the packet has none, or only a piece of one.
  static std::optional<TcpSegment> from_packet(std::span<char> packet);

  std::uint16_t source_port() const { return read_u16(tcp_); }
  std::uint16_t destination_port() const { return read_u16(tcp_ + 2); }
  // These also update the checksum.
  void set_source_port(std::uint16_t port) { replace_u16_with_checksum(tcp_, port); }
  void set_destination_port(std::uint16_t port) { replace_u16_with_checksum(tcp_ + 2, port); }
  // The address and the port of the sender or the receiver, as bytes that differ where they do.
  std::uint64_t source_hash() const { return endpoint_hash(false); }
  std::uint64_t destination_hash() const { return endpoint_hash(true); }

  bool is_v4() const;
  // A client asks for a connection.
  bool is_initial_syn() const;
  // Has data, or ends the connection.
  bool has_data_or_closes() const;

 private:
  TcpSegment(std::span<char> packet, std::size_t tcp) : packet_(packet), tcp_(tcp) {}
  std::uint16_t read_u16(std::size_t at) const;
  void write_u16(std::size_t at, std::uint16_t number);
  void replace_u16_with_checksum(std::size_t at, std::uint16_t number);
  std::uint64_t endpoint_hash(bool of_receiver) const;

  std::span<char> packet_;
  std::size_t tcp_;  // where the header of TCP begins
};

}  // namespace meridian::lab
