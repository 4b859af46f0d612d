#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "lib/geo/areas.h"
#include "lib/geo/locator.h"
#include "lib/geo/place.h"
#include "lib/net/address.h"

namespace meridian::edge {

// Where clients are, as one loop uses it. A client's place is looked up once, not for each of its requests.
class ClientLocationCache {
 public:
  // On the loop, or before it runs.
  void set_locator(std::shared_ptr<const geo::Locator> locator);
  // Valid until the next call.
  const geo::Place& find(SocketAddress client) { return entry_for(client).place; }
  // The area of that place. The calculation has a cost, so it too runs once for each client.
  geo::AreaId area(SocketAddress client);

 private:
  struct Entry {
    SocketAddress client;  // without a port; not valid: the entry is unused
    geo::Place place;
    std::optional<geo::AreaId> area;  // nothing: not computed yet
  };
  Entry& entry_for(SocketAddress client);

  static constexpr std::size_t kCapacity = 1024;

  std::shared_ptr<const geo::Locator> locator_ = std::make_shared<const geo::Locator>();
  std::vector<Entry> entries_;  // indexed by hash; empty until the first lookup
};

}  // namespace meridian::edge
