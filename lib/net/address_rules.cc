#include "lib/net/address_rules.h"

#include <ifaddrs.h>

#include <algorithm>
#include <array>
#include <utility>

namespace meridian {
namespace {

struct Range {
  std::string_view network;
  std::string_view what;
  bool is_loopback = false;
};
// The special-purpose ranges (RFC 6890 and its updates) that no origin can have. The link-local ranges also
// cover most cloud metadata services.
constexpr auto kRanges = std::to_array<Range>({
    {"127.0.0.0/8", "is a loopback address", true},
    {"::1/128", "is a loopback address", true},
    {"0.0.0.0/8", "is an unspecified address"},
    {"::/128", "is an unspecified address"},
    {"169.254.0.0/16", "is a link-local address"},
    {"fe80::/10", "is a link-local address"},
    {"fd00:ec2::/32", "is the metadata service of a cloud"},
    {"fd20:ce::254/128", "is the metadata service of a cloud"},
    {"100.100.100.200/32", "is the metadata service of a cloud"},
    {"168.63.129.16/32", "is the metadata service of a cloud"},
    {"192.0.0.192/32", "is the metadata service of a cloud"},
    {"224.0.0.0/4", "is a multicast address"},
    {"ff00::/8", "is a multicast address"},
    {"240.0.0.0/4", "is a reserved address"},
});

struct ParsedRange {
  Cidr network;
  std::string_view what;
  bool is_loopback;
};
const std::vector<ParsedRange>& ranges() {
  static const std::vector<ParsedRange> checked = [] {
    std::vector<ParsedRange> made;
    made.reserve(std::size(kRanges));
    for (const Range& range : kRanges)
      made.push_back({*Cidr::parse(range.network), range.what, range.is_loopback});
    return made;
  }();
  return checked;
}

std::vector<SocketAddress> addresses_of_machine() {
  std::vector<SocketAddress> found;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return found;
  for (const ifaddrs* each = first; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr) continue;
    const bool is_v4 = each->ifa_addr->sa_family == AF_INET;
    if (!is_v4 && each->ifa_addr->sa_family != AF_INET6) continue;
    const std::size_t size = is_v4 ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    SocketAddress address = SocketAddress::from_sockaddr(each->ifa_addr, static_cast<socklen_t>(size));
    address.set_port(0);
    found.push_back(address);
  }
  ::freeifaddrs(first);
  return found;
}

bool same_ip(const SocketAddress& a, const SocketAddress& b) {
  return a.family() == b.family() && a.ip() == b.ip();
}

}  // namespace

OutboundAddressRules::OutboundAddressRules(Options options)
    : options_(std::move(options)), machine_(addresses_of_machine()) {}

bool OutboundAddressRules::is_own_listener(const SocketAddress& address) const {
  return std::any_of(options_.own.begin(), options_.own.end(), [&](const SocketAddress& own) {
    if (own.port() != address.port()) return false;
    if (!own.is_unspecified()) return same_ip(own, address);
    return std::any_of(machine_.begin(), machine_.end(),
                       [&](const SocketAddress& each) { return same_ip(each, address); });
  });
}

bool OutboundAddressRules::allows_unix_socket(std::string_view path) const {
  return std::ranges::find(options_.sockets, path) != options_.sockets.end();
}

std::string_view OutboundAddressRules::refusal_reason(const SocketAddress& address) const {
  for (const Cidr& network : options_.allowed) {
    if (network.contains(address)) return {};
  }
  const SocketAddress checked = extract_embedded_ipv4(address);
  if (is_own_listener(checked)) return "is an address of this program itself";
  for (const ParsedRange& range : ranges()) {
    if (!range.network.contains(checked)) continue;
    if (range.is_loopback && options_.allows_loopback) return {};
    return range.what;
  }
  return {};
}

}  // namespace meridian
