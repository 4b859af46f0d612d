#include "edge/problems/origin_certificate_metrics.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>
#include <unordered_set>
#include <utility>

#include "origin/upstream/shared_upstream_group.h"

namespace meridian::edge {

void report_origin_certificate_expiry(const SiteTable& sites, stats::MetricSink& to) {
  // The sink would add up the values of equal labels, and several rules may name one origin.
  std::map<std::pair<std::string_view, std::string_view>, std::int64_t> earliest_s;
  const auto add = [&](upstream::SharedUpstreamGroup& group, bool has_own_series) {
    for (std::size_t i = 0; group.tls_context() != nullptr && i < group.target_count(); ++i) {
      const auto certificate = group.target(i).evidence().certificate();
      if (!certificate) continue;
      std::pair<std::string_view, std::string_view> labels{SiteSeriesRegistry::kOther,
                                                           SiteSeriesRegistry::kOther};
      if (has_own_series) labels = {group.options().name, group.target(i).options().url};
      const std::int64_t expiry_s = certificate->validity.not_after_ms / 1000;
      std::int64_t& earliest = earliest_s.try_emplace(labels, expiry_s).first->second;
      earliest = std::min(earliest, expiry_s);
    }
  };
  std::unordered_set<std::string_view> own_series;
  for (std::size_t i = 0; i < sites.size(); ++i) {
    const Site& site = sites.at(i);
    add(*site.origins, !site.series->is_shared_by_sites());
    if (!site.series->is_shared_by_sites()) own_series.insert(site.config.name);
  }
  for (const auto& group : sites.effective_sites().rule_origin_groups())
    add(*group, own_series.contains(group->options().name));
  for (const auto& [labels, expiry_s] : earliest_s) {
    to.report_value(stats::SourcedMetric::kOriginCertificateExpiry, static_cast<double>(expiry_s),
                    {labels.first, labels.second});
  }
}

}  // namespace meridian::edge
