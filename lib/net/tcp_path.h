#pragma once

#include <cstddef>
#include <cstdint>

// The kernel's data on the path of a TCP connection. Each call costs a system call.
namespace meridian {

// The smoothed round-trip time; 0: not known, or `socket` is no TCP socket.
std::uint64_t round_trip_us(int socket);

// The socket takes no more while it holds `bytes` that it has not sent yet. Bytes on their way do not count.
void limit_unsent_bytes(int socket, std::size_t bytes);

}  // namespace meridian
