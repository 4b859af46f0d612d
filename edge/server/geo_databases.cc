#include "edge/server/geo_databases.h"

#include <algorithm>
#include <utility>

#include "config/geo_sources.h"
#include "config/site_settings.h"
#include "lib/geo/database.h"

namespace meridian::edge {
namespace {

constexpr char kNoGeoSource[] =
    "sites need the location of clients, but neither `geo.databases` nor `places` provides it: every "
    "place is unknown";

bool lacks_geo_source(const config::EdgeConfig& config) {
  return config.geo.databases.empty() && config.places.empty() &&
         std::any_of(config.sites.begin(), config.sites.end(),
                     [](const config::SiteConfig& site) { return config::asks_for_place(site); });
}

}  // namespace

GeoDatabases::GeoDatabases(EventLoop& main_loop, const config::EdgeConfig& config,
                           geo::Keeper::Take on_change, geo::Keeper::Say say)
    : say_(std::move(say)), keeper_(main_loop, std::move(on_change), say_) {
  keeper_.begin(config::geo_sources(config.geo, config.places));
  warn_if_missing(config);
}

void GeoDatabases::reload(const config::EdgeConfig& config) {
  keeper_.use(config::geo_sources(config.geo, config.places));
  warn_if_missing(config);
}

void GeoDatabases::warn_if_missing(const config::EdgeConfig& config) const {
  if (lacks_geo_source(config)) say_(kNoGeoSource);
}

void GeoDatabases::report(stats::Scrape& to) const {
  using stats::Sourced;
  for (const geo::Keeper::File& file : files()) {
    to.set(Sourced::kGeoCurrent, file.trouble.empty() ? 1 : 0, {file.path});
    to.set(Sourced::kGeoBuilt, static_cast<double>(file.database.built_s), {file.path});
    to.set(Sourced::kGeoRefused, static_cast<double>(file.refused), {file.path});
  }
}

std::vector<std::string> geo_warnings(const config::EdgeConfig& config) {
  std::vector<std::string> warnings;
  for (const std::string& file : config.geo.databases) {
    if (const auto read = geo::read_database(file, config.geo.file_limit_bytes); !read)
      warnings.push_back(read.error().context);
  }
  if (lacks_geo_source(config)) warnings.emplace_back(kNoGeoSource);
  return warnings;
}

}  // namespace meridian::edge
