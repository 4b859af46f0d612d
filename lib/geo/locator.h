#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "lib/geo/layer.h"
#include "lib/geo/place.h"
#include "lib/net/address.h"

namespace meridian::geo {

// Finds where addresses are. Immutable; any thread. A lookup allocates nothing.
class Locator {
 public:
  // A locator without data.
  Locator() = default;
  // The first layer takes precedence. Each further one fills the remaining gaps, but never details of another
  // country than the one that is known by then.
  explicit Locator(std::vector<std::shared_ptr<const LocationTable>> layers) : layers_(std::move(layers)) {}

  // An IPv6 address that has an IPv4 address in it (embedded_v4()) is looked up as that one, whatever is said
  // of its IPv6 network.
  LocatedNetwork find(const SocketAddress& address) const;
  // Calls for networks that together are all addresses of the family (AF_INET or AF_INET6), in their order.
  using OnNetwork = std::function<void(const Cidr&, const Place&)>;
  void for_each_network(int family, const OnNetwork& call) const;

 private:
  template <class Number>
  struct RangeMatch;
  template <class Number>
  RangeMatch<Number> look_up(Number address) const;
  template <class Number>
  void visit_networks(const OnNetwork& call) const;

  std::vector<std::shared_ptr<const LocationTable>> layers_;
};

}  // namespace meridian::geo
