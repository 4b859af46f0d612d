#pragma once

#include <array>
#include <string_view>
#include <vector>

#include "lib/http/message.h"
#include "lib/net/address.h"

// Decides which clients are trusted proxies, and finds the address of the client behind them.
namespace meridian::edge {

// The trusted proxies for one request: those of its listener and those of its site.
struct TrustedNetworks {
  // The site's and the listener's trusted networks; nullptr if not set.
  std::array<const std::vector<Cidr>*, 2> lists = {};
  std::string_view address_header = {};  // `client_address_header`; empty for X-Forwarded-For

  bool contains_address(const SocketAddress& address) const {
    return (lists[0] != nullptr || lists[1] != nullptr) && is_listed(address);
  }

 private:
  bool is_listed(const SocketAddress& address) const;
};

struct ProxiedClient {
  SocketAddress address = {};  // invalid if the address is unknown
  // The header from which the address was read, or because of which it is unknown. Empty if the proxy sent
  // the request on its own behalf.
  std::string_view header = {};
};

// Returns the client of a request from the trusted proxy `proxy`. X-Forwarded-For and Forwarded are read from
// the nearest hop backwards while the hops are trusted; any other header must hold exactly one address. The
// address is unknown if the header is malformed there, or if it is missing while another address header shows
// that the request was forwarded.
ProxiedClient client_behind_proxy(const http::FieldList& request, const SocketAddress& proxy,
                                  const TrustedNetworks& trusted);

// Logs why the address of `client` is unknown, once per process for each of the two reasons. Thread-safe.
void log_unknown_client(const ProxiedClient& client, const SocketAddress& proxy,
                        const TrustedNetworks& trusted);

}  // namespace meridian::edge
