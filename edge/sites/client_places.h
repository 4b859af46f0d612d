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
class ClientPlaces {
 public:
  // On the loop, or before it runs.
  void use(std::shared_ptr<const geo::Locator> locator);
  // Valid until the next call.
  const geo::Place& find(SocketAddress client) { return known(client).place; }
  // The area of that place. The calculation has a cost, so it too runs once for each client.
  geo::AreaId area(SocketAddress client);

 private:
  struct Known {
    SocketAddress client;  // without a port; not valid: the entry is unused
    geo::Place place;
    std::optional<geo::AreaId> area;  // nothing: not computed yet
  };
  Known& known(SocketAddress client);

  static constexpr std::size_t kKept = 1024;

  std::shared_ptr<const geo::Locator> locator_ = std::make_shared<const geo::Locator>();
  std::vector<Known> known_;  // indexed by hash; empty until the first lookup
};

}  // namespace meridian::edge
