#pragma once

#include <functional>
#include <string_view>

#include "lib/quic/datagram.h"

namespace meridian::quic {

// Reads the datagrams that wait at a socket bound to `address`, up to a limit that keeps the loop fair, and
// splits those that GRO has joined. The bytes are valid during the call of `on_datagram`.
void receive_datagrams(int fd, const SocketAddress& address,
                       const std::function<void(const Path&, std::string_view)>& on_datagram);

}  // namespace meridian::quic
