#pragma once

#include <array>
#include <vector>

#include "lib/http/message.h"
#include "lib/net/address.h"

// Decides which clients are trusted proxies, and finds the address of the client behind them.
namespace meridian::edge {

// The networks that count for one request: those of its listener and those of its site.
struct TrustedNetworks {
  std::array<const std::vector<Cidr>*, 2> lists = {};  // nullptr: none

  bool has(const SocketAddress& address) const {
    return (lists[0] != nullptr || lists[1] != nullptr) && is_listed(address);
  }

 private:
  bool is_listed(const SocketAddress& address) const;
};

// The address of the client behind a connection from `peer`. Reads X-Forwarded-For from its end, the nearest
// hop, as long as each hop is trusted, because only a trusted hop may name the one before it. An entry that
// is not an address ends the walk.
SocketAddress client_behind(const http::FieldList& request, const SocketAddress& peer,
                            const TrustedNetworks& trusted);

}  // namespace meridian::edge
