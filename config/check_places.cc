#include "config/check_parts.h"
#include "config/site_settings.h"

namespace meridian::config {

void check_places(const std::vector<PlaceConfig>& places, Problems& problems) {
  Seen networks(problems);
  for (std::size_t i = 0; i < places.size(); ++i) {
    const PlaceConfig& place = places[i];
    const std::string path = at("places", i);
    for (std::size_t j = 0; j < place.networks.size(); ++j) {
      const Cidr& network = place.networks[j];
      networks.add(Cidr::around(network.first(), network.bits()).to_string(), at(path + ".networks", j),
                   "network");
    }
    if (place.location && place.country.unknown())
      problems.add(path + ".location", "needs `country`: say where these clients are");
    if (!place.networks.empty() && place.country.unknown() && place.region.empty())
      problems.add(path, "gives its networks no place; set `country`, `region` or both");
  }
}

void check_geo(const EdgeConfig& config, Problems& problems) {
  Seen files(problems);
  for (std::size_t i = 0; i < config.geo.databases.size(); ++i)
    files.add(config.geo.databases[i], at("geo.databases", i), "file");
  // What a fleet asks for is no mistake of this file; the edge says it when it starts.
  if (config.has_foreign_sites || !config.geo.databases.empty() || !config.places.empty()) return;
  for (std::size_t i = 0; i < config.sites.size(); ++i) {
    if (asks_for_place(config.sites[i]))
      problems.add(at("sites", i),
                   "needs the location of clients, and no source provides it; set `geo.databases` (see "
                   "`meridian geo fetch`) or `places`");
  }
}

}  // namespace meridian::config
