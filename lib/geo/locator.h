#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "lib/geo/location.h"
#include "lib/geo/location_table.h"
#include "lib/net/address.h"

namespace meridian::geo {

// Maps IP addresses to locations. Immutable and thread-safe. Lookups do not allocate.
class GeoLocator {
 public:
  // Constructs a locator with no data.
  GeoLocator() = default;
  // Combines location tables in order of precedence. A later table fills in missing fields, unless it
  // contradicts the country found so far.
  explicit GeoLocator(std::vector<std::shared_ptr<const LocationTable>> layers)
      : layers_(std::move(layers)) {}

  // Looks up an address. An IPv6 address that embeds an IPv4 address (see extract_embedded_ipv4()) is looked
  // up as IPv4, ignoring any data for its IPv6 network.
  LocatedNetwork find(const SocketAddress& address) const;
  // Callback for for_each_network(), which calls it with each network and its location. The calls cover the
  // whole address space of `family` (AF_INET or AF_INET6), in ascending order.
  using OnNetwork = std::function<void(const Cidr&, const GeoLocation&)>;
  void for_each_network(int family, const OnNetwork& call) const;

 private:
  template <class Number>
  struct RangeMatch;
  template <class Number>
  RangeMatch<Number> find_range_in_tables(Number address) const;
  template <class Number>
  void for_each_network_in_family(const OnNetwork& call) const;

  std::vector<std::shared_ptr<const LocationTable>> layers_;
};

}  // namespace meridian::geo
