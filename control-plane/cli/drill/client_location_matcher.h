#pragma once

#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "control-plane/cli/drill/drill_topology.h"
#include "lib/geo/location.h"

namespace meridian::drill {

// Maps a real client's geolocation to the simulated client locations (places) of a lab.
class ClientLocationMatcher {
 public:
  explicit ClientLocationMatcher(const std::vector<ClientLocation>& places);

  // Returns the index of the simulated location nearest to `client`, preferring the client's country. If the
  // client has no coordinates, returns all locations in its country. If the client's location is unknown,
  // returns none. The result is valid for the finder's lifetime.
  const std::vector<std::size_t>& find_matching_locations(const geo::GeoLocation& client);

 private:
  using Location = std::pair<geo::Country, std::optional<geo::Coordinates>>;
  std::vector<std::size_t> compute_matching_locations(const Location& client) const;

  std::vector<Location> places_;
  std::map<Location, std::vector<std::size_t>> found_;
};

}  // namespace meridian::drill
