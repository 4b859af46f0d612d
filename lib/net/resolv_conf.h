#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "lib/net/address.h"

namespace meridian {

// The settings of resolv.conf(5) that a resolver uses. The file's "timeout", "attempts" and "rotate" have no
// effect: the resolver's own deadline counts, and the order of the servers always holds.
struct ResolvConf {
  // The limits of resolv.conf(5), and one for search domains.
  static constexpr std::size_t kMaxServers = 3;
  static constexpr std::size_t kMaxDomains = 16;
  static constexpr std::size_t kMaxDots = 15;

  std::vector<SocketAddress> servers;  // never empty: without any, the one of this machine
  std::vector<std::string> domains;    // of "search" or "domain"
  std::size_t dots = 1;                // "ndots"
  bool tcp_only = false;               // "use-vc"

  // "nameserver" may also have a port, as in "127.0.0.1:5353". Skips what it cannot read.
  static ResolvConf parse(std::string_view text);

  // The names to ask for, one behind the other, until one of them has addresses. A name that ends with a dot
  // stands for itself alone; one with fewer dots than `dots` is looked for below the search domains first.
  std::vector<std::string> expand_search_list(std::string_view name) const;
};

}  // namespace meridian
