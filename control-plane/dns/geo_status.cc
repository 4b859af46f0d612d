#include "control-plane/dns/geo_status.h"

#include <algorithm>

#include "config/geo_warnings.h"

namespace meridian::name_server {

const geo::DatabaseReloader::WatchedFile* GeoStatus::file_without_data() const {
  for (const geo::DatabaseReloader::WatchedFile& file : keeper_.files()) {
    if (!file.database.layer) return &file;
  }
  return nullptr;
}

void GeoStatus::update(const config::FleetZoneConfig* document) {
  if (file_without_data() != nullptr && !std::exchange(has_incomplete_zone_, true))
    logger_.warning(
        "the node answers queries, but is not ready until it has read every file of `geo.databases`");
  const std::optional<geo::DataCoverage> coverage = keeper_.coverage();
  if (document == nullptr || !coverage) return;
  std::vector<std::string> warnings = config::steering_geo_warnings(document->fleet, geo_, *coverage);
  for (const std::string& warning : warnings) {
    if (std::find(logged_.begin(), logged_.end(), warning) == logged_.end()) logger_.warning(warning);
  }
  logged_ = std::move(warnings);
}

std::string GeoStatus::not_ready_reason(bool is_indexed) {
  if (const geo::DatabaseReloader::WatchedFile* const file = file_without_data())
    return "a GeoIP database is missing: " + file->load_error;
  if (is_indexed) has_incomplete_zone_ = false;
  return has_incomplete_zone_ ? "the GeoIP data are being indexed" : "";
}

void GeoStatus::report_metrics(stats::MetricSink& to) const {
  using stats::SourcedMetric;
  for (const geo::DatabaseReloader::WatchedFile& file : keeper_.files()) {
    to.set(SourcedMetric::kDnsGeoLoaded, file.database.layer ? 1 : 0, {file.path});
    to.set(SourcedMetric::kDnsGeoCurrent, file.load_error.empty() ? 1 : 0, {file.path});
    to.set(SourcedMetric::kDnsGeoBuilt, static_cast<double>(file.database.built_s), {file.path});
  }
}

}  // namespace meridian::name_server
