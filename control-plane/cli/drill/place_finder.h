#pragma once

#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "control-plane/cli/drill/world.h"
#include "lib/geo/place.h"

namespace meridian::drill {

// Maps the location of a real client to the places of a lab. Pure.
class PlaceFinder {
 public:
  explicit PlaceFinder(const std::vector<ClientLocation>& places);

  // Returns the nearest place, preferring those in the client's country; all places of the country if the
  // client has no coordinates; and none if its location is unknown. The result lives as long as the finder.
  const std::vector<std::size_t>& find(const geo::Place& client);

 private:
  using Location = std::pair<geo::Country, std::optional<geo::Coordinates>>;
  std::vector<std::size_t> search(const Location& client) const;

  std::vector<Location> places_;
  std::map<Location, std::vector<std::size_t>> found_;
};

}  // namespace meridian::drill
