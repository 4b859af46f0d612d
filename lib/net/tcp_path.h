#pragma once

#include <cstddef>
#include <cstdint>

// Access to the kernel's state of a TCP connection. Each function makes one system call.
namespace meridian {

// Returns the smoothed RTT, or 0 if it is unknown or `socket` is not a TCP socket.
std::uint64_t tcp_rtt_us(int socket);

// Sets TCP_NOTSENT_LOWAT: the socket accepts no more data while it holds `bytes` unsent bytes. In-flight
// bytes do not count.
void limit_unsent_bytes(int socket, std::size_t bytes);

}  // namespace meridian
