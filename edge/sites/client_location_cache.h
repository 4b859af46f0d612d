#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "lib/geo/areas.h"
#include "lib/geo/location.h"
#include "lib/geo/locator.h"
#include "lib/net/address.h"

namespace meridian::edge {

// One event loop's cache of client geolocations, so that a client is looked up once and not for each request.
class ClientLocationCache {
 public:
  // Replaces the locator and clears the cache. Call on the event loop, or before it runs.
  void set_locator(std::shared_ptr<const geo::GeoLocator> locator);
  // Returns the client's location. The reference is valid until the next call.
  const geo::GeoLocation& find(SocketAddress client) { return entry_for(client).place; }
  // Returns the client's steering area. The result is cached per client, because it is costly to compute.
  geo::AreaId find_steering_area(SocketAddress client);

 private:
  struct Entry {
    SocketAddress client;  // the client's address without its port; invalid if the entry is unused
    geo::GeoLocation place;
    std::optional<geo::AreaId> area;  // nullopt until computed
  };
  Entry& entry_for(SocketAddress client);

  static constexpr std::size_t kCapacity = 1024;

  std::shared_ptr<const geo::GeoLocator> locator_ = std::make_shared<const geo::GeoLocator>();
  std::vector<Entry> entries_;  // direct-mapped by address hash; empty until the first lookup
};

}  // namespace meridian::edge
