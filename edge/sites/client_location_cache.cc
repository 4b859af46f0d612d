#include "edge/sites/client_location_cache.h"

#include <string_view>
#include <utility>

#include "lib/base/hash.h"

namespace meridian::edge {

void ClientLocationCache::set_locator(std::shared_ptr<const geo::GeoLocator> locator) {
  locator_ = std::move(locator);
  entries_.clear();
}

ClientLocationCache::Entry& ClientLocationCache::entry_for(SocketAddress client) {
  if (entries_.empty()) entries_.resize(kCapacity);
  client.set_port(0);
  const std::string_view bytes(reinterpret_cast<const char*>(client.as_sockaddr()), client.sockaddr_size());
  Entry& entry = entries_[hash_bytes(bytes) % kCapacity];
  if (!(entry.client == client)) entry = {client, locator_->find(client).place, std::nullopt};
  return entry;
}

geo::AreaId ClientLocationCache::find_steering_area(SocketAddress client) {
  Entry& found = entry_for(client);
  if (!found.area) found.area = geo::nearest_area(found.place.country, found.place.coordinates);
  return *found.area;
}

}  // namespace meridian::edge
