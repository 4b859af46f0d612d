#pragma once

#include <array>
#include <string_view>
#include <vector>

#include "lib/http/message.h"
#include "lib/net/address.h"

namespace meridian::edge {

// The trusted proxies for one request: those of its listener and those of its site.
struct TrustedNetworks {
  // The site's and the listener's trusted networks; nullptr if not set.
  std::array<const std::vector<Cidr>*, 2> lists = {};
  // Header that holds the client's address (`client_address_header`). Empty means X-Forwarded-For.
  std::string_view address_header = {};

  bool contains_address(const SocketAddress& address) const {
    return (lists[0] != nullptr || lists[1] != nullptr) && is_in_any_trusted_network(address);
  }

 private:
  bool is_in_any_trusted_network(const SocketAddress& address) const;
};

struct ProxiedClient {
  SocketAddress address = {};  // invalid if the address is unknown

  // Name of the header that supplied the client's address. If `address` is unknown, this is the header at
  // fault. Empty if the proxy sent the request on its own behalf.
  std::string_view header = {};
};

// Returns the address of the client behind the trusted proxy `proxy`. X-Forwarded-For and Forwarded are read
// backwards up to the first untrusted hop; any other header must hold exactly one address. The address is
// unknown if the header is malformed, or if it is missing while another address header is present.
ProxiedClient client_behind_proxy(const http::FieldList& request, const SocketAddress& proxy,
                                  const TrustedNetworks& trusted);

// Logs why the address of `client` is unknown: its header is malformed, or the proxy sent another address
// header instead. Each reason is logged once per process. Thread-safe.
void log_unknown_client(const ProxiedClient& client, const SocketAddress& proxy,
                        const TrustedNetworks& trusted);

}  // namespace meridian::edge
