#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "lib/net/address.h"

// The server side of QUIC version 1 (RFC 9000), on ngtcp2. docs/internals/quic.md describes the design.
namespace meridian::quic {

// Every path carries datagrams of the first size. The second one fills an Ethernet frame with IPv6.
inline constexpr std::size_t kMinDatagramBytes = 1200;
inline constexpr std::size_t kMaxDatagramBytes = 1452;

struct Path {
  SocketAddress local;
  SocketAddress remote;
  bool operator==(const Path&) const = default;
};

inline const std::uint8_t* as_bytes(std::string_view text) {
  return reinterpret_cast<const std::uint8_t*>(text.data());
}
inline std::string_view as_text(const void* bytes, std::size_t size) {
  return {static_cast<const char*>(bytes), size};
}

}  // namespace meridian::quic
