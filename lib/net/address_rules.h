#pragma once

#include <string_view>
#include <vector>

#include "lib/net/address.h"

namespace meridian {

// Decides which addresses a configuration from another program may use. The author of such a document must
// not reach servers that only this machine, its local network or its operators can reach. Otherwise the
// program would be a proxy to them (server-side request forgery, CWE-918). Checking host names does not help,
// because their addresses change. So every address is checked each time before a connection is made.
//
// Immutable; any thread.
class OutboundAddressRules {
 public:
  struct Options {
    bool allows_loopback = false;
    std::vector<Cidr> allowed = {};  // addresses in these networks are always allowed
    // Addresses on which this program listens. An unspecified address (0.0.0.0, ::) stands for all addresses
    // of this machine. `allows_loopback` never allows them; `allowed` does.
    std::vector<SocketAddress> own = {};
    bool operator==(const Options&) const = default;
  };
  explicit OutboundAddressRules(Options options);

  // The reason why no connection to this address is allowed, as the end of a sentence ("is a loopback
  // address"); "" when it is allowed.
  std::string_view refusal_reason(const SocketAddress& address) const;
  bool operator==(const OutboundAddressRules&) const = default;

 private:
  bool is_own_listener(const SocketAddress& address) const;

  const Options options_;
  const std::vector<SocketAddress> machine_;  // of its interfaces, without ports
};

}  // namespace meridian
