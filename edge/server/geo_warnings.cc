#include "edge/server/geo_warnings.h"

#include <algorithm>

#include "config/site_settings.h"
#include "lib/geo/database.h"

namespace meridian::edge {

std::string unanswered_question(const config::EdgeConfig& config) {
  const bool is_asked =
      std::any_of(config.sites.begin(), config.sites.end(),
                  [](const config::SiteConfig& site) { return config::asks_for_place(site); });
  if (!is_asked || !config.geo.databases.empty() || !config.places.empty()) return {};
  return "sites need the location of clients, but neither `geo.databases` nor `places` provides it: every "
         "place is unknown";
}

std::vector<std::string> geo_warnings(const config::EdgeConfig& config) {
  std::vector<std::string> warnings;
  for (const std::string& file : config.geo.databases) {
    if (const auto read = geo::read_database(file, config.geo.file_limit_bytes); !read)
      warnings.push_back(read.error().context);
  }
  if (std::string question = unanswered_question(config); !question.empty())
    warnings.push_back(std::move(question));
  return warnings;
}

}  // namespace meridian::edge
