#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "lib/net/address.h"

namespace meridian {

// The header by which a load balancer names the client of a connection: HAProxy's PROXY protocol, version 1
// (text) and version 2 (binary).
struct ProxyHeader {
  static constexpr std::size_t kMaxBytes = 4096;

  enum class Kind : std::uint8_t {
    kPartial,  // all bytes so far belong to a header, and more must come
    kComplete,
    kMissing,  // the bytes begin with something else
    kMalformed,
  };
  Kind kind = Kind::kPartial;
  std::size_t size = 0;  // of a whole header
  // Not valid where the balancer speaks for itself (LOCAL), or its client has no IP address.
  SocketAddress client = {};
};

// Reads the first bytes of a connection. Skips the additions of version 2 (TLVs). A pure function.
ProxyHeader parse_proxy_header(std::string_view bytes);

}  // namespace meridian
