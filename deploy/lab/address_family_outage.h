#pragma once

#include <span>

#include "deploy/lab/packet.h"

namespace meridian::lab {

// A simulated outage of IPv4, IPv6 or both on ports 80 and 443 of a region's edges. Traffic between edges, to
// origins and to the control plane uses other ports and is not affected.
struct AddressFamilyOutage {
  bool v4 = false, v6 = false;

  bool should_drop_incoming(std::span<char> packet) const {
    return should_drop(packet, &TcpSegment::destination_port);
  }
  bool should_drop_outgoing(std::span<char> packet) const {
    return should_drop(packet, &TcpSegment::source_port);
  }

 private:
  bool should_drop(std::span<char> packet, std::uint16_t (TcpSegment::*port_of)() const) const {
    if (!v4 && !v6) return false;
    const std::optional<TcpSegment> segment = TcpSegment::from_packet(packet);
    if (!segment || !(segment->is_v4() ? v4 : v6)) return false;
    const std::uint16_t port = ((*segment).*port_of)();
    return port == 80 || port == 443;
  }
};

}  // namespace meridian::lab
